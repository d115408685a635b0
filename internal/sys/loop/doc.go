// Package loop has the loops that the features of a node and the client share:
//
//   - periodic work: [Schedule];
//   - paging: [Pages] if each page names the next one, [Items] if each item has a cursor;
//   - batches: [TimedChunks] keeps each call within its time limit;
//   - failover: [CursorTag] tells the cursors of different nodes apart;
//   - watching: [Watch] at the node that has the data, [Receive] at the other end of its stream.
//
// The package starts no goroutine, and all of it works on the fake time of testing/synctest.
package loop
