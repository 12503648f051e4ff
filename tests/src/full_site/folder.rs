//! A company's node as a process, in the folder `node`.

use parking_lot::Mutex;

use super::company::{Company, Machine, PORT_STEP};
use crate::binary::Ran;
use crate::node::{Node, Start};
use crate::released::Released;
use crate::user::User;

#[derive(Default)]
pub(super) struct Folder(Mutex<Option<Node>>);

impl Machine for Folder {
    /// A name, so that the URL differs from the one that commands derive from the node's settings.
    fn host(&self) -> &'static str {
        "localhost"
    }

    fn admin_port(&self, company: &Company) -> u16 {
        company.port() + 2 * PORT_STEP
    }

    fn equip(&self, user: User) -> User {
        let home = user.file("node");
        user.with("DGT_HOME", home)
    }

    fn install(&self, company: &Company) {
        let listening = [("network.address", 0), ("api.address", PORT_STEP)]
            .map(|(name, step)| (name, format!("127.0.0.1:{}", company.port() + step).into()));
        let settings = company.settings(&company.home.path().display().to_string());
        let lines = settings.into_iter().chain(listening).map(|(name, value)| format!("{name} = {value}\n"));
        company.user().save("node/etc/dgt.toml", String::from_iter(lines));
    }

    fn start(&self, company: &Company) {
        let wrapper = company.release.lock().map(Released::instead).unwrap_or_default();
        self.0.lock().get_or_insert_with(|| Start::as_settled(&company.home, &wrapper).serve());
    }

    fn stop(&self, _: &Company) {
        self.0.lock().take().map(Node::stop);
    }

    fn on_node(&self, company: &Company, words: &str) -> Ran {
        company.user().run(&format!("dgt {words}"))
    }

    fn last_words(&self, _: &Company) -> String {
        self.0.lock().take().map(Node::kill).unwrap_or_default()
    }

    fn fetch_home(&self, _: &Company) {}

    fn back_up(&self, company: &Company, set: &str) {
        company.user().ok(&format!("dgt backup create {set}"));
    }

    fn lose(&self, company: &Company) {
        self.0.lock().take().map(Node::kill);
        company.user().ok("rm -r node");
    }

    fn restore(&self, company: &Company, set: &str) {
        let bundle = company.bundle();
        company
            .user()
            .ok(&format!("dgt keys import {bundle}; dgt backup restore {set} --network network.toml"));
    }
}
