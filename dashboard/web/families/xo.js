// The xo family: games of tic-tac-toe.

import { sha512, toHex, toText } from '../client.js';
import { families as words } from '../words/en.js';
import { sentence } from './common.js';

const namespace = '5b7349';

/** @type {Family} */
export const xo = {
  names: ['xo'],
  payload: ({ name, action, space = '' }) => sentence(words.xo[action], name, space),
  fields(bytes) {
    const [name, action, space] = toText(bytes).split(',');
    return { name, action, space: space || undefined };
  },
  state: {
    namespace,
    title: words.xo.title,
    entries: bytes =>
      toText(bytes)
        .split('|')
        .map(game => {
          const [name, board, state] = game.split(',');
          return [name, `${board.match(/.../g)?.join(' / ')}, ${state}`];
        }),
    addresses: name => [namespace + toHex(sha512(name)).slice(0, 64)],
  },
};
