;; A contract that outputs what the node says about its signer, or about the key in its payload. It rejects a stranger.
(module
  (import "dgt1" "input" (func $input (param i32) (result i32)))
  (import "dgt1" "take" (func $take (param i32)))
  (import "dgt1" "user" (func $user (param i32 i32) (result i32)))
  (import "dgt1" "output" (func $output (param i32 i32)))
  (import "dgt1" "reject" (func $reject (param i32 i32)))
  (memory 1)
  (data (i32.const 0) "nobody")

  (func (export "apply") (local $length i32)
    (if (i32.eqz (local.tee $length (call $input (i32.const 0))))
      (then (local.set $length (call $input (i32.const 1)))))
    (call $take (i32.const 100))
    (if (i32.lt_s (local.tee $length (call $user (i32.const 100) (local.get $length))) (i32.const 0))
      (then (call $reject (i32.const 0) (i32.const 6))))
    (call $take (i32.const 100))
    (call $output (i32.const 100) (local.get $length))))
