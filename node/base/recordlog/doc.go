// Package recordlog is an append-only log of records on disk. It accepts many thousands of records
// a second without delaying its callers, and finds records by key and by time. It removes the
// oldest records when they are too old, need too much disk space, or make way for new ones on a full
// disk. A record can contain arbitrary bytes.
//
// The log syncs its records every two seconds. If the process is killed, the last few milliseconds of
// records are lost. If the machine crashes, those since the last sync are lost. Reads verify checksums and
// skip a damaged record without losing the records around it. [Log.Follow] gives all synced records in
// order, and says which are missing.
//
// # Copies
//
// A log also stores the records of other nodes. A [Source] fetches them from [Log.Serve], and [Restore] adds those of
// a backup. The unit of copying is a segment, which is identified by the checksums of its first record. A copy only
// grows, even if its origin has lost records. So each run begins a segment: [Open] seals the newest one, whose lost
// end may still exist in a copy. Reads merge the copies with the log's own records, and the same limits apply to both.
//
// # Files
//
// A log is a directory of segments. Records are appended to the newest segment, which is sealed when it is
// large or old enough. A segment spans at most an eighth of [Options.Retention]. Only whole segments are
// removed, so an expired record can stay on disk for up to that extra time. Reads skip expired
// records. All numbers are little-endian, and all checksums are CRC-32C.
//
// NUMBER.records is a segment: a header of 16 bytes, then the records.
//
//	header   8  "rnrecord"
//	         4  version of the format: 1
//	         4  checksum of the preceding 12 bytes
//	record   4  checksum of the next 32 bytes; seeded with the record's position
//	         4  length of the data; its highest byte is 0xb7
//	         8  time, Unix milliseconds
//	        16  two keys; 0 means no key
//	         4  checksum of the data
//	            the data
//
// A record's checksum depends on its position. A reader can therefore search past damaged bytes for
// the next intact record without mistaking a record's data for a header.
//
// history.json lists the times at which the log was opened and closed, for [Log.Follow]. Releases up to
// v0.4.0 ignore it, and saved-history.json, which a restore leaves.
//
// NUMBER.index is the index of a sealed segment and can be rebuilt from the segment.
//
//	header   8  "rnrecidx"
//	         4  version of the format: 2; version 1 differs only in having fewer derived keys
//	         8  size of the segment
//	        12  numbers of records, entries and blocks
//	        16  times of the oldest and of the newest record
//	         4  checksum of the preceding 48 bytes
//	block   24  byte range and time range of about 64 KiB of records
//	         4  checksum of all blocks
//	page        up to 341 entries, and their checksum in 4 bytes
//	entry   12  key and record offset; sorted by key, then offset
//
// Keys are hashes, so a lookup can estimate which page holds a key. It reads only one or two pages.
//
// copies/TAG-ID-NUMBER.records is a copy, byte for byte, of the origin's NUMBER.records or of its beginning. Its index
// is written when the copy is complete or idle. ID is the segment's id, and TAG is the first 8 bytes of the SHA-256 of
// the origin's name, both in hexadecimal. copies/TAG.name contains that name.
package recordlog
