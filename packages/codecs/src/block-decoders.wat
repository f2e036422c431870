;; The LZ4 and Snappy block decoders, and the inner loop of LZ4's checksum. After a change, run `npm run wasm` to update
;; block-decoders-binary.ts.
;;
;; Each decoder reads [$from, $end) and appends at $to, up to $limit. A match may reach back to $history. The result is the address
;; after the output, or a negative `BlockFailure` (block-decoders.ts). plain-decoders.ts must return the same for every input.
;;
;; Lengths and offsets are checked before each copy, but a copy moves whole vectors. It may read and write up to 32 bytes beyond
;; its run, so the caller leaves that much room after $end and $limit. Those bytes never become output: the next run overwrites
;; them, and a match cannot refer to them.
(module
  ;; The first 256 bytes hold the table of $fillPatterns. The caller lays out the rest.
  (import "host" "memory" (memory 1))

  (global $outputFull i32 (i32.const -1))
  (global $truncatedLength i32 (i32.const -2))
  (global $truncatedLiterals i32 (i32.const -3))
  (global $truncatedOffset i32 (i32.const -4))
  (global $invalidOffset i32 (i32.const -5))
  (global $noFinalLiterals i32 (i32.const -6))

  ;; An LZ4 block is a list of sequences: a token with two lengths, literals, and a match. The last sequence has no match.
  ;; A block has at most 4 MiB, so a length stays below 255 * 2^22 and cannot overflow.
  (func $lz4 (export "lz4")
    (param $from i32) (param $end i32) (param $to i32) (param $limit i32) (param $history i32) (result i32)
    (local $token i32) (local $length i32) (local $byte i32) (local $offset i32) (local $source i32)
    (loop $sequence
      (if (i32.ge_u (local.get $from) (local.get $end)) (then (return (global.get $noFinalLiterals))))
      (local.set $token (i32.load8_u (local.get $from)))
      (local.set $from (i32.add (local.get $from) (i32.const 1)))

      ;; The literals. A length of 15 continues in the following bytes, up to the first one that is not 255.
      (local.set $length (i32.shr_u (local.get $token) (i32.const 4)))
      (if (i32.eq (local.get $length) (i32.const 15))
        (then
          (loop $more
            (if (i32.ge_u (local.get $from) (local.get $end)) (then (return (global.get $truncatedLength))))
            (local.set $byte (i32.load8_u (local.get $from)))
            (local.set $from (i32.add (local.get $from) (i32.const 1)))
            (local.set $length (i32.add (local.get $length) (local.get $byte)))
            (br_if $more (i32.eq (local.get $byte) (i32.const 255))))))
      (if (i32.gt_u (local.get $length) (i32.sub (local.get $end) (local.get $from)))
        (then (return (global.get $truncatedLiterals))))
      (if (i32.gt_u (local.get $length) (i32.sub (local.get $limit) (local.get $to))) (then (return (global.get $outputFull))))
      (v128.store (local.get $to) (v128.load (local.get $from)))
      (if (i32.gt_u (local.get $length) (i32.const 16))
        (then (call $copyRest (local.get $to) (local.get $from) (local.get $length))))
      (local.set $from (i32.add (local.get $from) (local.get $length)))
      (local.set $to (i32.add (local.get $to) (local.get $length)))

      ;; The match's offset, unless the block ends here.
      (if (i32.lt_u (i32.sub (local.get $end) (local.get $from)) (i32.const 2))
        (then (return (select (local.get $to) (global.get $truncatedOffset) (i32.eq (local.get $from) (local.get $end))))))
      (local.set $offset (i32.load16_u (local.get $from)))
      (local.set $from (i32.add (local.get $from) (i32.const 2)))
      ;; Subtracting 1 makes an offset of 0 wrap around, so one comparison rejects it too.
      (if (i32.ge_u (i32.sub (local.get $offset) (i32.const 1)) (i32.sub (local.get $to) (local.get $history)))
        (then (return (global.get $invalidOffset))))

      ;; The match's length, which is 4 more than its encoding.
      (local.set $length (i32.add (i32.and (local.get $token) (i32.const 15)) (i32.const 4)))
      (if (i32.eq (local.get $length) (i32.const 19))
        (then
          (loop $more
            (if (i32.ge_u (local.get $from) (local.get $end)) (then (return (global.get $truncatedLength))))
            (local.set $byte (i32.load8_u (local.get $from)))
            (local.set $from (i32.add (local.get $from) (i32.const 1)))
            (local.set $length (i32.add (local.get $length) (local.get $byte)))
            (br_if $more (i32.eq (local.get $byte) (i32.const 255))))))
      (if (i32.gt_u (local.get $length) (i32.sub (local.get $limit) (local.get $to))) (then (return (global.get $outputFull))))

      (local.set $source (i32.sub (local.get $to) (local.get $offset)))
      (if (i32.lt_u (local.get $offset) (i32.const 16))
        (then (call $repeat (local.get $to) (local.get $offset) (local.get $length)))
        (else
          (v128.store (local.get $to) (v128.load (local.get $source)))
          (v128.store offset=16 (local.get $to) (v128.load offset=16 (local.get $source)))
          (if (i32.gt_u (local.get $length) (i32.const 32))
            (then (call $copyRest (local.get $to) (local.get $source) (local.get $length))))))
      (local.set $to (i32.add (local.get $to) (local.get $length)))
      (br $sequence))
    (unreachable))

  ;; After its size, which the caller has read, a Snappy block is a list of elements. The low two bits of an element's tag are
  ;; 0 for literals, and 1, 2 or 3 for a match with an offset of 1, 2 or 4 bytes.
  (func $snappy (export "snappy")
    (param $from i32) (param $end i32) (param $to i32) (param $limit i32) (param $history i32) (result i32)
    (local $tag i32) (local $kind i32) (local $length i32) (local $fieldBytes i32) (local $offset i32) (local $source i32)
    (loop $element
      (if (i32.ge_u (local.get $from) (local.get $end)) (then (return (local.get $to))))
      (local.set $tag (i32.load8_u (local.get $from)))
      (local.set $from (i32.add (local.get $from) (i32.const 1)))
      (local.set $kind (i32.and (local.get $tag) (i32.const 3)))
      (local.set $length (i32.shr_u (local.get $tag) (i32.const 2)))

      (if (i32.eqz (local.get $kind))
        (then
          ;; The tag holds the length minus 1. The values 60 to 63 mean that the next 1 to 4 bytes hold it instead.
          (if (i32.ge_u (local.get $length) (i32.const 60))
            (then
              (local.set $fieldBytes (i32.sub (local.get $length) (i32.const 59)))
              (if (i32.gt_u (local.get $fieldBytes) (i32.sub (local.get $end) (local.get $from)))
                (then (return (global.get $truncatedLength))))
              (local.set $length
                (i32.and
                  (i32.load (local.get $from))
                  (i32.shr_u (i32.const -1) (i32.sub (i32.const 32) (i32.shl (local.get $fieldBytes) (i32.const 3))))))
              (local.set $from (i32.add (local.get $from) (local.get $fieldBytes)))))
          ;; Checked before 1 is added, which could overflow.
          (if (i32.ge_u (local.get $length) (i32.sub (local.get $end) (local.get $from)))
            (then (return (global.get $truncatedLiterals))))
          (local.set $length (i32.add (local.get $length) (i32.const 1)))
          (if (i32.gt_u (local.get $length) (i32.sub (local.get $limit) (local.get $to)))
            (then (return (global.get $outputFull))))
          (v128.store (local.get $to) (v128.load (local.get $from)))
          (if (i32.gt_u (local.get $length) (i32.const 16))
            (then (call $copyRest (local.get $to) (local.get $from) (local.get $length))))
          (local.set $from (i32.add (local.get $from) (local.get $length)))
          (local.set $to (i32.add (local.get $to) (local.get $length)))
          (br $element)))

      ;; Kinds 1 and 2 alternate unpredictably, so `select` chooses between them without a branch. In kind 1, the tag holds three
      ;; bits of the length minus 4 and the offset's three high bits. In the others it holds the length minus 1.
      (local.set $fieldBytes (local.get $kind))
      (local.set $offset
        (select
          (i32.or (i32.load8_u (local.get $from)) (i32.shl (i32.and (local.get $tag) (i32.const 0xe0)) (i32.const 3)))
          (i32.load16_u (local.get $from))
          (i32.eq (local.get $kind) (i32.const 1))))
      (local.set $length
        (select
          (i32.add (i32.and (local.get $length) (i32.const 7)) (i32.const 4))
          (i32.add (local.get $length) (i32.const 1))
          (i32.eq (local.get $kind) (i32.const 1))))
      (if (i32.eq (local.get $kind) (i32.const 3))
        (then
          (local.set $fieldBytes (i32.const 4))
          (local.set $offset (i32.load (local.get $from)))))
      (local.set $from (i32.add (local.get $from) (local.get $fieldBytes)))
      (if (i32.gt_u (local.get $from) (local.get $end)) (then (return (global.get $truncatedOffset))))
      (if (i32.ge_u (i32.sub (local.get $offset) (i32.const 1)) (i32.sub (local.get $to) (local.get $history)))
        (then (return (global.get $invalidOffset))))
      (if (i32.gt_u (local.get $length) (i32.sub (local.get $limit) (local.get $to))) (then (return (global.get $outputFull))))

      (local.set $source (i32.sub (local.get $to) (local.get $offset)))
      (if (i32.lt_u (local.get $offset) (i32.const 16))
        (then (call $repeat (local.get $to) (local.get $offset) (local.get $length)))
        (else
          (v128.store (local.get $to) (v128.load (local.get $source)))
          (v128.store offset=16 (local.get $to) (v128.load offset=16 (local.get $source)))
          (if (i32.gt_u (local.get $length) (i32.const 32))
            (then (call $copyRest (local.get $to) (local.get $source) (local.get $length))))))
      (local.set $to (i32.add (local.get $to) (local.get $length)))
      (br $element))
    (unreachable))

  ;; The same as `hashStripes` in xxhash32.ts. The four sums are the lanes of one vector.
  (func $hashStripes (export "hashStripes") (param $from i32) (param $end i32) (result i32)
    (local $sums v128)
    ;; The lanes start at prime1 + prime2, prime2, 0 and -prime1.
    (local.set $sums (v128.const i32x4 0x24234428 0x85ebca77 0 0x61c8864f))
    (loop $stripes
      (local.set $sums
        (i32x4.add (local.get $sums) (i32x4.mul (v128.load (local.get $from)) (i32x4.splat (i32.const 0x85ebca77)))))
      (local.set $sums
        (i32x4.mul
          (v128.or (i32x4.shl (local.get $sums) (i32.const 13)) (i32x4.shr_u (local.get $sums) (i32.const 19)))
          (i32x4.splat (i32.const 0x9e3779b1))))
      (local.set $from (i32.add (local.get $from) (i32.const 16)))
      (br_if $stripes (i32.lt_u (local.get $from) (local.get $end))))
    (i32.add
      (i32.add
        (i32.rotl (i32x4.extract_lane 0 (local.get $sums)) (i32.const 1))
        (i32.rotl (i32x4.extract_lane 1 (local.get $sums)) (i32.const 7)))
      (i32.add
        (i32.rotl (i32x4.extract_lane 2 (local.get $sums)) (i32.const 12))
        (i32.rotl (i32x4.extract_lane 3 (local.get $sums)) (i32.const 18)))))

  ;; Copies a run from its 17th byte on. If the run overlaps its source, they must be at least 16 bytes apart.
  (func $copyRest (param $to i32) (param $source i32) (param $length i32)
    (local $stop i32)
    (local.set $stop (i32.sub (i32.add (local.get $to) (local.get $length)) (i32.const 16)))
    (loop $vectors
      (v128.store offset=16 (local.get $to) (v128.load offset=16 (local.get $source)))
      (v128.store offset=32 (local.get $to) (v128.load offset=32 (local.get $source)))
      (local.set $source (i32.add (local.get $source) (i32.const 32)))
      (local.set $to (i32.add (local.get $to) (i32.const 32)))
      (br_if $vectors (i32.lt_u (local.get $to) (local.get $stop)))))

  ;; Writes a match whose offset is 1 to 15, so that its source repeats within a vector.
  (func $repeat (param $to i32) (param $offset i32) (param $length i32)
    (local $pattern v128) (local $step i32) (local $stop i32)
    (local.set $pattern
      (i8x16.swizzle
        (v128.load (i32.sub (local.get $to) (local.get $offset)))
        (v128.load (i32.shl (local.get $offset) (i32.const 4)))))
    ;; Each step advances by whole periods, so the same vector fits again.
    (local.set $step (i32.sub (i32.const 16) (i32.rem_u (i32.const 16) (local.get $offset))))
    (local.set $stop (i32.add (local.get $to) (local.get $length)))
    (loop $vectors
      (v128.store (local.get $to) (local.get $pattern))
      (local.set $to (i32.add (local.get $to) (local.get $step)))
      (br_if $vectors (i32.lt_u (local.get $to) (local.get $stop)))))

  ;; Fills the table of $repeat: the byte at 16 * offset + lane is lane % offset.
  (func $fillPatterns
    (local $address i32)
    (local.set $address (i32.const 16))
    (loop $bytes
      (i32.store8
        (local.get $address)
        (i32.rem_u (i32.and (local.get $address) (i32.const 15)) (i32.shr_u (local.get $address) (i32.const 4))))
      (local.set $address (i32.add (local.get $address) (i32.const 1)))
      (br_if $bytes (i32.lt_u (local.get $address) (i32.const 256)))))
  (start $fillPatterns))
