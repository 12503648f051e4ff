import { Client } from 'dgt-client';
import { all, edited, equal, fails, fromHex, newContainer, watched } from './support.js';

const EXTREMES = {
  BOOL: [false, true],
  BYTE: [-128, 127],
  SHORT: [-32768, 32767],
  INTEGER: [-(2 ** 31), 2 ** 31 - 1],
  LONG: [-(2n ** 63n), 2n ** 63n - 1n],
  FLOAT: [0.1, 3],
  DOUBLE: [5e-324, Number.MAX_VALUE],
  'DECIMAL(18,4)': ['-0.0001', '99999999999999.9999'],
  STRING: ['', '<b>日本語 💶'],
  BLOB: [fromHex(''), fromHex('00ff')],
  TIMESTAMP: [new Date('0001-01-01T00:00:00Z'), new Date('9999-12-31T23:59:59.999Z')],
};
const nameOf = type => `a_${type.split('(')[0].toLowerCase()}`;
const eachType = pick => Object.fromEntries(Object.entries(EXTREMES).map(it => [nameOf(it[0]), pick(...it)]));

export async function allTypesComeBackUnchanged({ nodes }) {
  const client = new Client(nodes);
  const table = await newContainer(client, { id: 'INTEGER', ...eachType(type => type) }, ['id']);
  const rows = [0, 1, 2].map(id => ({ id, ...eachType((_, pair) => pair[id] ?? null) }));
  await table.put(rows);
  equal(await all(table.rows()), rows);
  const parameters = ['LONG', 'DECIMAL(18,4)', 'TIMESTAMP'].map(it => EXTREMES[it][1]);
  const sql = `SELECT id, a_long, a_decimal FROM ${table.name} WHERE a_long = ? AND a_decimal = ? AND a_timestamp = ?`;
  equal((await client.query(sql, parameters)).rows, [[1, '9223372036854775807', parameters[1]]]);
  const inList = 'SELECT n FROM generate_series(1, 5) AS n WHERE n IN (SELECT value FROM json_each(?)) ORDER BY n';
  equal((await client.query(inList, [[2, 4n, '5', 9]])).rows, [[2], [4], [5]]);
  equal((await client.query(sql, parameters.with(0, parameters[0] - 1n))).rows, []);
  await fails(client.query('SELECT nothing'), /NodeError: .*nothing/);

  const inexact = { a_long: 2 ** 53, a_decimal: 0.1, a_float: 250000.01, a_byte: 128, a_string: '\ud800', typo: 1 };
  for (const [name, value] of Object.entries(inexact)) {
    await fails(table.put([{ id: 3, [name]: value }]), new RegExp(`(Type|Range)Error: rows.0.: .*${name}`));
  }
  await fails(table.put([{ id: 3, a_decimal: '0.00001' }]), /^Rejected/);
  await fails(table.put([{ id: 3 }, { ID: 3n }]), /same key/);
}

export async function typesHaveTheNamesThatTheCommandTakes({ nodes }) {
  const table = await newContainer(new Client(nodes), { id: 'bigint', doc: 'JSON', n: 'NUMERIC(12,2)' }, ['id']);
  const add = [{ name: 'code', type: 'character varying(40)' }];
  equal([await table.alter({ add }), await table.alter({ add })], [true, false]);
  const types = (await table.definition()).columns.map(column => column.type);
  equal(types, ['LONG', 'STRING', 'DECIMAL(12,2)', 'STRING']);
  await fails(table.alter({ add: [{ name: 'price', type: 'MONEY' }] }), /such as DECIMAL\(18,2\)/);
}

export async function aRowHasAHistory({ nodes }) {
  const table = await newContainer(new Client(nodes), { id: 'STRING', day: 'TIMESTAMP', n: 'LONG' }, ['id', 'day']);
  const [id, day] = ['a b+c&"', new Date(0)];
  await table.put([{ id, day, n: 1 }]);
  const { head } = await table.definition();
  await table.put([{ id, day, n: 2 }]);
  await table.delete([[id, day]]);
  equal([await table.get([id, day]), await table.get([id, day], { head })], [null, { id, day, n: 1n }]);
  equal(
    (await all(table.history([id, day]))).map(it => it.row?.n),
    [undefined, 2n, 1n],
  );
  await fails(table.get(id), /one value for each of: id, day/);
  await table.drop();
  equal((await fails(table.definition(), /NodeError/)).code, 121);
}

export async function aPrunedHistorySaysSo({ nodes }) {
  const { client } = watched(nodes, (_, pass) => edited(pass, it => (it.oldest_state = '5')));
  const table = await newContainer(client, { id: 'STRING' }, ['id']);
  await table.put([{ id: '' }, { id: 'a' }]);
  equal(await table.get(''), { id: '' });
  equal((await fails(all(table.history('a')), /Pruned/)).height, 5n);
  equal((await all(table.history('a', { complete: false }))).length, 1);
}

export async function manyRowsTakeSeveralTransactionsAndPages({ nodes }) {
  const table = await newContainer(new Client(nodes), { id: 'INTEGER' }, ['id']);
  const rows = Array.from({ length: 1010 }, (_, id) => ({ id }));
  await table.put(rows);
  equal(await all(table.rows()), rows);
  equal(await all(table.rows({ from: 0, to: 2, reverse: true })), rows.slice(0, 3).reverse());
}

export async function aRejectionNamesTheCallersRow({ nodes }) {
  const table = await newContainer(new Client(nodes), { id: 'STRING' }, ['id']);
  await table.put([{ id: 'R-2501' }]);
  const rows = Array.from({ length: 3000 }, (_, at) => ({ id: `R-${at + 1}` }));
  const { code, row } = await fails(table.put(rows, { ifAbsent: true }), /rows\[2500\], with the key R-2501/);
  equal([code, row], ['conflict', { index: 2500, key: ['R-2501'] }]);
}

export async function aQueryIsConvertedAndRowsAreReadAtAnInstant({ nodes }) {
  const client = new Client(nodes);
  const table = await newContainer(client, { id: 'LONG', net: 'DECIMAL(12,2)' }, ['id']);
  await table.put([{ id: 1, net: '42.50' }]);
  const { rows, height } = await client.queryConverted(`SELECT id, net, round(net * 19 / 100, 2) FROM ${table.name}`);
  equal(rows, [[1n, '42.50', '8.08']]);
  await table.put([{ id: 1, net: '7' }]);
  const { time } = await client.blockAt(height);
  for (const head of [height, time]) equal((await table.get(1, { head })).net, '42.50');
  await fails(table.get(1, { head: '2099-01-01' }), /code 161/);
}
