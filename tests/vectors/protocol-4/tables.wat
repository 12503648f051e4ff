;; A contract that passes commands on to its tables. Each part of its payload is a letter, a length of two bytes in
;; little-endian order, and so many bytes. `o` opens a table. `g`, `p` and `d` get, put and delete in the last one that
;; was opened, or else in number 0; `g` outputs what it finds. A zero ends the list.
(module
  (import "dgt1" "input" (func $input (param i32) (result i32)))
  (import "dgt1" "take" (func $take (param i32)))
  (import "dgt1" "output" (func $output (param i32 i32)))
  (import "dgt1" "open_table" (func $open (param i32 i32) (result i32)))
  (import "dgt1" "get_row" (func $get (param i32 i32 i32) (result i32)))
  (import "dgt1" "put_row" (func $put (param i32 i32 i32)))
  (import "dgt1" "delete_row" (func $delete (param i32 i32 i32)))
  (memory 1)

  (func (export "apply") (local $at i32) (local $letter i32) (local $length i32) (local $table i32) (local $found i32)
    (drop (call $input (i32.const 0)))
    (call $take (local.tee $at (i32.const 1000)))
    (loop $next
      (local.set $letter (i32.load8_u (local.get $at)))
      (local.set $length (i32.load16_u offset=1 (local.get $at)))
      (local.set $at (i32.add (local.get $at) (i32.const 3)))
      (if (i32.eqz (local.get $letter)) (then (return)))
      (if (i32.eq (local.get $letter) (i32.const 0x6f))
        (then (local.set $table (call $open (local.get $at) (local.get $length)))))
      (if (i32.eq (local.get $letter) (i32.const 0x70))
        (then (call $put (local.get $table) (local.get $at) (local.get $length))))
      (if (i32.eq (local.get $letter) (i32.const 0x64))
        (then (call $delete (local.get $table) (local.get $at) (local.get $length))))
      (if (i32.eq (local.get $letter) (i32.const 0x67))
        (then
          (local.set $found (call $get (local.get $table) (local.get $at) (local.get $length)))
          (call $take (i32.const 0))
          (call $output (i32.const 0) (select (local.get $found) (i32.const 0) (i32.gt_s (local.get $found) (i32.const 0))))))
      (local.set $at (i32.add (local.get $at) (local.get $length)))
      (br $next))))
