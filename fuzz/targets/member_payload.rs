#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    tests::fuzz_bodies::member_payload(input);
});
