package store

import (
	"context"
	"sync/atomic"

	"github.com/dgraph-io/badger/v4"
	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/internal/sys/cores"
	"github.com/risknet/risknet/risk"
)

// tokensAtOnce is the number of tokens that a reader of links passes on at once.
const tokensAtOnce = 1024

// startupReaders is the number of readers for a newly opened state. Until its filter is built, checks read every
// token from disk and can saturate the cores. The build's share of the CPU then depends on its number of goroutines.
const startupReaders = 8

// Tokens calls yield once for each token that has a listing, in any order, with the sum over its
// links. Several goroutines read the links, each for a part of the tokens, but yield is only called
// on the caller's goroutine.
func (r *Reader) Tokens(version uint64, yield func(risk.Kind, risk.Token, uint16) error) error {
	return r.gen.scan(version, func(txn *badger.Txn) error {
		want, err := storedLinkCount(txn)
		if err != nil {
			return err
		}
		ctx, stop := context.WithCancel(context.Background())
		defer stop()
		readers, ctx := errgroup.WithContext(ctx)
		read, found := atomic.Uint64{}, make(chan []TokenChange, 4)
		parts := min(cores.Count(), 4)
		if version == r.gen.versionAtOpen {
			parts = startupReaders
		}
		for i := range parts {
			p := tokenPart{from: 256 * i / parts, to: 256 * (i + 1) / parts, found: found, ctx: ctx}
			readers.Go(func() error {
				err := p.walk(r.gen, version)
				read.Add(p.links)
				return err
			})
		}
		var stopped error
		done := make(chan error, 1)
		go func() { done <- readers.Wait(); close(found) }()
		for list := range found {
			for i := 0; i < len(list) && stopped == nil; i++ {
				if stopped = yield(list[i].Kind, list[i].Token, list[i].Delta); stopped != nil {
					stop()
				}
			}
		}
		err = <-done
		switch {
		case stopped != nil:
			return stopped
		case err == nil && read.Load() != want:
			return missingLinksError(read.Load(), want)
		}
		return err
	})
}

// tokenPart reads the links of the tokens whose first byte is in [from, to).
type tokenPart struct {
	from, to int
	found    chan<- []TokenChange
	ctx      context.Context
	links    uint64
	list     []TokenChange
}

func (p *tokenPart) walk(gen *generation, version uint64) (err error) {
	defer gen.recoverBadgerPanic(&err)
	txn := gen.db.NewTransactionAt(version, false)
	defer txn.Discard()
	it := txn.NewIterator(badger.IteratorOptions{Prefix: []byte{prefixLink}})
	defer it.Close()
	for it.Seek([]byte{prefixLink, 0, byte(p.from)}); it.Valid(); {
		item := it.Item()
		raw := item.Key()
		switch kind, first := raw[1], int(raw[2]); {
		case first < p.from:
			it.Seek([]byte{prefixLink, kind, byte(p.from)})
		case first >= p.to && kind == 255:
			return p.hand(nil)
		case first >= p.to:
			it.Seek([]byte{prefixLink, kind + 1, byte(p.from)})
		default:
			if err := p.add(raw, item.Version()); err != nil {
				return err
			}
			it.Next()
		}
	}
	return p.hand(nil)
}

// add adds a link. The links of a token are consecutive.
func (p *tokenPart) add(raw []byte, version uint64) error {
	p.links++
	k, sum := Key{Kind: risk.Kind(raw[1]), Token: risk.Token(raw[2:18])}, linkSum(raw[1:], version)
	if last := len(p.list) - 1; last >= 0 && p.list[last].Key == k {
		p.list[last].Delta += sum
		return nil
	}
	if len(p.list) == tokensAtOnce {
		if err := p.hand(make([]TokenChange, 0, tokensAtOnce)); err != nil {
			return err
		}
	}
	p.list = append(p.list, TokenChange{k, sum})
	return nil
}

// hand passes the found tokens to the caller, and continues with another list.
func (p *tokenPart) hand(next []TokenChange) error {
	list := p.list
	p.list = next
	select {
	case p.found <- list:
		return nil
	case <-p.ctx.Done():
		return p.ctx.Err()
	}
}
