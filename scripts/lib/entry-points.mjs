/** The entry points of the library, by their file in dist/: what users import, and its module. */
export const ENTRY_POINTS = {
  index: { name: 'mete', module: 'src/index' },
  allocator: { name: 'mete/allocator', module: 'src/library/allocator' },
  testing: { name: 'mete/testing', module: 'src/library/testing/testing' },
};
