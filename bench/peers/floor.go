package main

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"os"
	"sync"
	"time"

	"github.com/dgraph-io/badger/v4"
)

// importFloor is the time in seconds that badger alone needs to store listings for three nodes on
// one machine. An import cannot be faster, because it also needs Raft, signatures and the digest.
type importFloor struct {
	TwoRecords float64 `json:"two_records_s"` // a listing under its id, and that id under its token
	OneRecord  float64 `json:"one_record_s"`  // a listing under its token
}

// These are the sizes of a listing that `risknet list import` makes with its defaults.
const (
	listingBytes = 465
	linkKeyBytes = 37
	floorNodes   = 3
)

// appealText stands for the texts that all listings of an import repeat.
const appealText = "Ask for the report to be looked at again, and say what is wrong with it. "

// measureImportFloor measures both layouts and prints the result.
func measureImportFloor(listings int) error {
	var floor importFloor
	var errTwo, errOne error
	floor.TwoRecords, errTwo = storeAtEachNode(listings, func(batch *badger.WriteBatch, n uint64) error {
		id := binary.BigEndian.AppendUint64([]byte{'l', 0, 0}, n)
		return errors.Join(batch.Set(id, listingValue(n)), batch.Set(linkKey(n), id[1:]))
	})
	floor.OneRecord, errOne = storeAtEachNode(listings, func(batch *badger.WriteBatch, n uint64) error {
		return batch.Set(linkKey(n), listingValue(n))
	})
	if err := errors.Join(errTwo, errOne); err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(&floor)
}

func linkKey(n uint64) []byte {
	token := tokenOf(n)
	return append(append(make([]byte, 0, linkKeyBytes), 'f', 1), token[:]...)[:linkKeyBytes]
}

// listingValue returns a stand-in for an encoded listing: 64 bytes that differ for each listing
// (token, salt and commitment), padded with repeated text.
func listingValue(n uint64) []byte {
	value := make([]byte, 0, listingBytes+len(appealText))
	for part := range uint64(4) {
		token := tokenOf(n + part<<40)
		value = append(value, token[:]...)
	}
	for len(value) < listingBytes {
		value = append(value, appealText...)
	}
	return value[:listingBytes]
}

// storeAtEachNode fills one database per node, all concurrently, and returns the seconds that the
// slowest took.
func storeAtEachNode(listings int, add func(*badger.WriteBatch, uint64) error) (float64, error) {
	var nodes sync.WaitGroup
	var errs [floorNodes]error
	var ended [floorNodes]time.Duration
	start := time.Now()
	for node := range floorNodes {
		nodes.Go(func() { ended[node], errs[node] = storeListings(listings, add, start) })
	}
	nodes.Wait()
	return max(ended[0], ended[1], ended[2]).Seconds(), errors.Join(errs[:]...)
}

// storeListings fills a new database, and returns how long after start the last listing was stored.
func storeListings(listings int, add func(*badger.WriteBatch, uint64) error, start time.Time) (_ time.Duration, err error) {
	dir, err := os.MkdirTemp("", "risknet-peers-")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	db, err := openBadger(dir)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	batch := db.NewWriteBatch()
	defer batch.Cancel()
	for n := range uint64(listings) {
		if err := add(batch, n); err != nil {
			return 0, err
		}
	}
	err = batch.Flush()
	return time.Since(start), err
}
