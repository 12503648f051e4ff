;; A contract that computes for about 2 ms. It hashes, so that the engine's own speed does not matter. Its payload is an
;; address, at which it counts its calls.
(module
  (import "dgt1" "input" (func $input (param i32) (result i32)))
  (import "dgt1" "take" (func $take (param i32)))
  (import "dgt1" "get" (func $get (param i32) (result i32)))
  (import "dgt1" "set" (func $set (param i32 i32 i32)))
  (import "dgt1" "hash" (func $hash (param i32 i32 i32 i32)))
  (memory 1)

  (func (export "apply") (local $turn i32)
    (drop (call $input (i32.const 0)))
    (call $take (i32.const 0))
    (drop (call $get (i32.const 0)))
    (call $take (i32.const 64))
    (loop $again
      (call $hash (i32.const 2) (i32.const 0) (i32.const 65536) (i32.const 128))
      (br_if $again (i32.lt_u (local.tee $turn (i32.add (local.get $turn) (i32.const 1))) (i32.const 10))))
    (i64.store (i32.const 64) (i64.add (i64.load (i32.const 64)) (i64.const 1)))
    (call $set (i32.const 0) (i32.const 64) (i32.const 8))))
