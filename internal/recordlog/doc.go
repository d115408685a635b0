// Package recordlog is an append-only log of records on disk. It accepts many thousands of records
// a second without delaying its callers, and finds records by key and by time. It removes the
// oldest records when they are too old or need too much disk space. A record can contain arbitrary
// bytes.
//
// The log does not sync its files. If the process is killed, the records of the last milliseconds are
// lost. If the machine stops, the records of the last seconds are lost. Reads verify checksums, so a
// damaged record is lost, but not the records around it.
//
// # Files
//
// A log is a directory of segments. Records are appended to the newest segment, which is sealed when it is
// large or old enough. A segment spans at most an eighth of [Options.Retention]. Only whole segments are
// removed, so a record can stay on disk that much longer than its retention. Reads leave out records that
// are past their retention. All numbers are little-endian, and all checksums are CRC-32C.
//
// NUMBER.records is a segment: a header of 16 bytes, then the records.
//
//	header   8  "rnrecord"
//	         4  version of the format: 1
//	         4  checksum of the 12 bytes before
//	record   4  checksum of the next 32 bytes; seeded with the record's position
//	         4  length of the data; its highest byte is 0xb7
//	         8  time, Unix milliseconds
//	        16  two keys; 0 means no key
//	         4  checksum of the data
//	            the data
//
// The position of a record is part of its checksum. So a reader can find the next whole record after
// damaged bytes, and never mistakes bytes within the data of a record for another record.
//
// NUMBER.index is the index of a sealed segment and can be rebuilt from the segment.
//
//	header   8  "rnrecidx"
//	         4  version of the format: 1
//	         8  size of the segment
//	        12  numbers of records, entries and blocks
//	        16  times of the oldest and of the newest record
//	         4  checksum of the 48 bytes before
//	block   24  start and end of about 64 KiB of records, and their oldest and newest time
//	         4  checksum of all blocks
//	page        up to 341 entries, and their checksum in 4 bytes
//	entry   12  key, and where its record begins; sorted by both
//
// Keys are hashes, so a lookup can estimate the page of a key and reads only one or two pages.
package recordlog
