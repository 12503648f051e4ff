;; A contract that passes commands on. Each part of its payload is `c` for container or `d` for dec, a length of two
;; bytes in little-endian order, and that family's payload. Any other letter ends the list.
(module
  (import "dgt1" "input" (func $input (param i32) (result i32)))
  (import "dgt1" "take" (func $take (param i32)))
  (import "dgt1" "call" (func $call (param i32 i32 i32 i32) (result i32)))
  (memory 1)
  (data (i32.const 0) "container" "dec")

  (func (export "apply") (local $at i32) (local $letter i32) (local $length i32)
    (drop (call $input (i32.const 0)))
    (call $take (local.tee $at (i32.const 100)))
    (loop $next
      (local.set $letter (i32.load8_u (local.get $at)))
      (local.set $length (i32.load16_u offset=1 (local.get $at)))
      (local.set $at (i32.add (local.get $at) (i32.const 3)))
      (if (i32.eq (local.get $letter) (i32.const 0x63))
        (then (drop (call $call (i32.const 0) (i32.const 9) (local.get $at) (local.get $length))))
        (else
          (if (i32.ne (local.get $letter) (i32.const 0x64)) (then (return)))
          (drop (call $call (i32.const 9) (i32.const 3) (local.get $at) (local.get $length)))))
      (local.set $at (i32.add (local.get $at) (local.get $length)))
      (br $next))))
