// All texts, in English. {0}, {1} and so on are placeholders.

export * from './en/containers.js';
export * from './en/contracts.js';
export * from './en/frame.js';
export * from './en/ledger.js';
export * from './en/money.js';
export * from './en/network.js';
export * from './en/orders.js';
export * from './en/processors.js';
export * from './en/proofs.js';
export * from './en/requests.js';
export * from './en/settings.js';
export * from './en/trades.js';
export * from './en/usage.js';
