//! Fresh reads, one at a time on each node, as the REST interface asks for them. Checks C3 and C4 of
//! `api/src/router/position.rs`.

use consensus::Input;

use super::common::Common;
use super::shell::Shell;

#[derive(Clone, Copy, Debug)]
pub(super) struct Read {
    number: u64,
    pub(super) begun_ms: u64,
    /// The highest block that an honest node had committed by then.
    least_height: u64,
}

impl Shell {
    pub(super) fn begin_read(&mut self, common: &mut Common) {
        if self.read.is_none() && self.core.is_some() {
            self.read =
                Some(Read { number: 0, begun_ms: common.now_ms, least_height: common.oracle.height() });
            self.ask_core(common);
        }
    }

    /// A read outlasts a boundary, and asks the core of each epoch.
    pub(super) fn ask_core(&mut self, common: &mut Common) {
        if let Some(read) = &mut self.read {
            read.number = self.random.draw();
            let number = read.number;
            self.handle(common, Input::Confirm { number });
        }
    }

    pub(super) fn on_confirmed(&mut self, common: &mut Common, number: u64, height: u64) {
        let Some(Read { begun_ms, least_height, .. }) = self.read.take_if(|read| read.number == number)
        else {
            return common.oracle.violate(format!("{} confirms a read that nobody has begun", self.place));
        };
        self.served_ms = begun_ms;
        common.recorder.count("read: fresh");
        common
            .recorder
            .tell(|| format!("{} confirms height {height} for the read of {begun_ms} ms", self.place));
        if height < least_height && self.is_watched && common.scenario.is_safe() {
            let text =
                format!("C3: {} serves block {height}, although block {least_height} was final", self.place);
            common.oracle.violate(text);
        }
    }
}
