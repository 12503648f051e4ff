//! Calls the contract `board`, which stores its payload and outputs the one before it.

use tests::full_site::board_module;
use tests::membership::ADMIN;
use tests::user::assert_says;

use super::fleet::Fleet;
use super::step::Number;

impl Fleet {
    pub(super) fn deploy_board(&mut self) {
        let user = self.machines[&1].asker();
        user.save("board.wasm", board_module());
        user.ok(&format!("dgt contract deploy board.wasm --name board {ADMIN}"));
        self.call(1);
    }

    pub(super) fn call(&mut self, number: Number) {
        let payload = |height: u64| format!("\"after-{height}\"");
        let height = self.witness.height();
        let printed = self.machines[&number]
            .asker()
            .ok(&format!("dgt contract call board '{}' --no-key", payload(height)));
        if let Some(last) = self.calls.last() {
            assert_says(&printed, &payload(*last));
        }
        self.calls.push(height);
    }
}
