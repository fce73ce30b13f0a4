/** A side of a comparison, from one result or a list of them. */
export const sideOf = (name: string, results) => ({
  name,
  runs: [results].flat().map((result) => ({ file: name, result })),
});
