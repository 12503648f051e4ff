// What the settings mean.

export const settingMeanings = new Map([
  ['dgt.consensus.block_max_bytes', 'The maximum block size'],
  ['dgt.consensus.delta0_ms', 'The first estimate of the network delay'],
  ['dgt.consensus.delta_max_ms', 'The largest estimate of the network delay'],
  ['dgt.consensus.processor_ms', 'How long a leader asks its transaction processors about one batch'],
  ['dgt.consensus.routing', 'Whether arbitrators carry votes between clusters'],
  ['dgt.dec.faucet', 'How many coins anyone can take from the sale pool at once'],
  ['dgt.protocol', 'The version of the rules by which blocks are executed'],
  ['dgt.protocol.before', 'The version before the current one'],
  ['dgt.protocol.checked', 'The definition of this contract or external family was checked when it was voted'],
  ['dgt.state.keep_versions', 'How many state versions stay readable'],
  ['dgt.topology', 'The committee: clusters, validators and their keys'],
  ['sawtooth.consensus.algorithm.name', 'The consensus algorithm'],
  ['sawtooth.consensus.algorithm.version', 'The version of the consensus algorithm'],
  ['sawtooth.identity.allowed_keys', 'The keys that can change policies and roles'],
  ['sawtooth.publisher.max_batches_per_block', 'The maximum number of batches in a block; 0 for no limit'],
  ['sawtooth.settings.vote.approval_threshold', 'How many keys must accept a change'],
  ['sawtooth.settings.vote.authorized_keys', 'The keys that can propose and vote'],
  ['sawtooth.settings.vote.proposals', 'The open proposals'],
  ['sawtooth.validator.transaction_families', 'The permitted transaction families'],
]);
