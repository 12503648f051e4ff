//! The settings of `wasmi`, which contracts and the check of the stack share.

use wasmi::{CompilationMode, Config};

/// Both are above what [`limits::STACK`](crate::limits::STACK) allows.
const ENGINE_FRAMES: usize = 8_192;
const ENGINE_STACK_BYTES: usize = 4 * 1024 * 1024;

pub(crate) fn engine() -> wasmi::Engine {
    let mut config = Config::default();
    config.compilation_mode(CompilationMode::Eager);
    config.set_max_recursion_depth(ENGINE_FRAMES).set_max_stack_height(ENGINE_STACK_BYTES);
    wasmi::Engine::new(&config)
}
