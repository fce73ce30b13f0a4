/** The search of the master's lists: a text matches if it contains each word, in any case. */

/** Returns the test for a search; null if it has no words, so that everything matches. */
export function matcherOf(search: string): ((text: string) => boolean) | null {
  const words = search.toLowerCase().split(/\s+/).filter(Boolean);
  if (words.length === 0) return null;
  return (text) => {
    const lower = text.toLowerCase();
    return words.every((word) => lower.includes(word));
  };
}
