// `npm pack` derives the declarations from the comments in `src`.

export * from './declarations/index.js';
export * from './types.js';
