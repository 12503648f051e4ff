// The visitor's key. It is made in the browser and kept in IndexedDB, and no script can read its secret.

import { Key } from 'dgt-client';

/** @type {<T>(request: IDBRequest<T>) => Promise<T>} */
const resultOf = request =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

export async function ownKey() {
  const opening = indexedDB.open('token');
  opening.onupgradeneeded = () => opening.result.createObjectStore('keys');
  const [database, fresh] = await Promise.all([resultOf(opening), Key.generate()]);
  // One transaction reads and writes, so that two new tabs end up with the same key.
  const keys = database.transaction('keys', 'readwrite').objectStore('keys');
  const stored = await resultOf(keys.get('own'));
  if (stored) return Key.fromPair(stored);
  await resultOf(keys.add(fresh.pair, 'own'));
  return fresh;
}
