// UI text for trades and claims. In the terms of a trade, {0} is the tokens, {1} the price, {2} the other party and {3}
// the end.

export const tradeWords = {
  title: 'Side records',
  item: 'the item {0} of {1}',
  offer: 'offer {0} to {2} for {1} until {3}',
  accept: 'buy {0} from {2} for {1}',
  ofOffer: ', offer {0}',
  by: ', by {0}',
  /** @type {Record<string, string>} */
  brief: { offer: 'offer {0} for {1}', accept: 'buy {0} for {1}' },
  offered: ', offered {0} to {2} for {1} until {3}',
  sold: ', sold {0} to {2} for {1}',
  bought: ', bought {0} from {2} for {1}',
  /** @type {Record<string, string>} */
  offers: {
    offered: 'offers {0} to {2} for {1} until {3}',
    done: 'has sold {0} to {2} for {1}',
    cancelled: 'no longer offers {0} to {2} for {1}',
  },
  offerName: 'offer {0}',
  got: '{0} got {1} from {2}, and now has {3}',
  gave: '{0} gave {1} to {2}, and now has {3}',
  coins: 'coins',
  /** @type {Record<string, string>} */
  parties: {
    token_mint: 'the supply',
    token_burn: 'the supply',
    hold: 'a hold for {0}',
    release: 'a hold of {0}',
    refund: 'a hold for {0}',
  },
  lastMove: 'the holding of {0} last changed in transaction {1}',
  claim: 'claim the account of {0}',
  withdraw: 'withdraw from the claim to the account of {0}',
  owners: ' for the owners {1}, of whom {0} must sign',
  /** @type {Record<string, string>} */
  claims: {
    pending: 'the claim to {0} is pending, votes so far: {1}',
    done: 'the claim has given {0} new owners',
    withdrawn: 'the claim to {0} was withdrawn',
  },
  claimName: 'claim',
  claimed: '{0} claims the account {1}{2}, since {3}, with the votes of {4}',
};
