#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    tests::fuzz_bodies::state_manifest(input);
});
