package risk

import (
	"bytes"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// strictFormat is a format with exactly one encoding for each value. It has an example, and a
// function that decodes and encodes it again.
type strictFormat struct {
	name            string
	example         []byte
	decodeAndEncode func([]byte) ([]byte, error)
}

func strictFormats() []strictFormat {
	roundTrips := map[string]func([]byte) ([]byte, error){
		"header": func(b []byte) ([]byte, error) { return reencode(DecodeCommand(b)) },
		"signed": func(b []byte) ([]byte, error) { return reencode(DecodeSigned(b)) },
		"entry":  func(b []byte) ([]byte, error) { return reencode(DecodeEntry(b)) },
		"leaf":   func(b []byte) ([]byte, error) { return reencode(DecodeLeaf(b)) },
		"body":   func(b []byte) ([]byte, error) { return reencode(DecodeListingBody(b)) },
	}
	var all []strictFormat
	for _, s := range samples() {
		signed := s.signed()
		all = append(all, strictFormat{"header of " + s.name, signed.Header, roundTrips["header"]},
			strictFormat{"signed " + s.name, signed.Encode(), roundTrips["signed"]},
			strictFormat{"entry of " + s.name, s.entry().Encode(), roundTrips["entry"]})
	}
	for name, l := range sampleLeaves() {
		all = append(all, strictFormat{name + " leaf", l.Encode(), roundTrips["leaf"]})
	}
	body, err := fullBody().Encode()
	if err != nil {
		panic(err)
	}
	return append(all, strictFormat{"listing body", body, roundTrips["body"]})
}

// reencode encodes the result of a decoder again.
func reencode(decoded any, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	switch x := decoded.(type) {
	case *Command:
		return x.Encode()
	case *ListingBody:
		return x.Encode()
	case interface{ Encode() []byte }:
		return x.Encode(), nil
	default:
		return nil, errors.New("not a format")
	}
}

func TestEveryFormatIsReadStrictly(t *testing.T) {
	for _, f := range strictFormats() {
		t.Run(f.name, func(t *testing.T) {
			if got, err := f.decodeAndEncode(f.example); err != nil || !bytes.Equal(got, f.example) {
				t.Fatalf("the round trip failed or changed the bytes: %v", err)
			}
			for n := range f.example {
				if _, err := f.decodeAndEncode(f.example[:n]); !isMalformed(err) {
					t.Fatalf("cut at byte %d of %d: %v", n, len(f.example), err)
				}
			}
			if _, err := f.decodeAndEncode(append(slices.Clone(f.example), 0)); !isMalformed(err) {
				t.Fatalf("with one byte more: %v", err)
			}
			newerVersion := slices.Clone(f.example)
			newerVersion[0]++
			if _, err := f.decodeAndEncode(newerVersion); !isMalformed(err) || !strings.Contains(err.Error(), "version 2") {
				t.Fatalf("of another version: %v", err)
			}
		})
	}
}

func isMalformed(err error) bool {
	refusal, ok := errors.AsType[*Error](err)
	return ok && refusal.Kind == Malformed
}

// If a bit is flipped, the decoder must refuse the bytes or return another value.
func TestEachValueHasOneEncoding(t *testing.T) {
	for _, f := range strictFormats() {
		for i := range f.example {
			for bit := range 8 {
				other := slices.Clone(f.example)
				other[i] ^= 1 << bit
				if got, err := f.decodeAndEncode(other); err == nil && !bytes.Equal(got, other) {
					t.Fatalf("%s: flipping bit %d of byte %d gives a second encoding of a value", f.name, bit, i)
				}
			}
		}
	}
}

func TestInvalidCommandsAreRefused(t *testing.T) {
	valid := func() *Command {
		c := *samples()[6].command
		c.Signers, c.Items = slices.Clone(c.Signers), slices.Clone(c.Items)
		return &c
	}
	nineKeyActor := actorNamed("nine", "1", "2", "3", "4", "5", "6", "7", "8", "9")
	longName := strings.Repeat("x", MaxNameBytes+1)
	tooManyKeys := make([]PublicKey, MaxKeys+1)
	for i := range tooManyKeys {
		tooManyKeys[i] = PublicKey{Algorithm: Ed25519, Bytes: [32]byte{uint8(i)}}
	}
	for name, c := range map[string]struct {
		change func(*Command)
		want   Refusal
	}{
		"no signer":                 {func(c *Command) { c.Signers = nil }, Malformed},
		"nine signers":              {func(c *Command) { c.Author, c.Signers = nineKeyActor.id, nineKeyActor.signers(9) }, Malformed},
		"a key named twice":         {func(c *Command) { c.Signers[1] = c.Signers[0] }, Malformed},
		"not signed by author":      {func(c *Command) { c.Author = hub.id }, Malformed},
		"unknown algorithm":         {func(c *Command) { c.Signers[0].Algorithm = 2 }, Malformed},
		"no algorithm":              {func(c *Command) { c.Signers[0].Algorithm = 0 }, Malformed},
		"unknown operation":         {func(c *Command) { c.Items[0].Op = itemOpCount }, Malformed},
		"Listings with a document":  {func(c *Command) { c.Items[0] = Item{Op: ItemDocument} }, Malformed},
		"Listings without items":    {func(c *Command) { c.Items = nil }, Malformed},
		"513 items":                 {func(c *Command) { c.Items = slices.Repeat(c.Items[:1], MaxItems+1) }, Malformed},
		"items of an admission":     {func(c *Command) { c.Params = sampleParams()[1] }, Malformed},
		"rules without a source":    {func(c *Command) { c.Params, c.Items = &PublishRules{}, nil }, Malformed},
		"rules with two sources":    {func(c *Command) { c.Params, c.Items = &PublishRules{}, make([]Item, 2) }, Malformed},
		"rules with a lift":         {func(c *Command) { c.Params, c.Items = &PublishRules{}, c.Items[1:] }, Malformed},
		"no keys":                   {func(c *Command) { c.Params, c.Items = &Admit{}, nil }, Malformed},
		"too many keys":             {func(c *Command) { c.Params, c.Items = &Admit{Keys: tooManyKeys}, nil }, Malformed},
		"a key of no algorithm":     {func(c *Command) { c.Params, c.Items = &AddKey{}, nil }, Malformed},
		"a long name":               {func(c *Command) { c.Params, c.Items = &NodeRecord{Name: longName, LogKey: tooManyKeys[0]}, nil }, Malformed},
		"a name length overflow":    {func(c *Command) { c.Params, c.Items = &NodeRecord{Name: strings.Repeat("x", 1<<16)}, nil }, Malformed},
		"a name in invalid UTF-8":   {func(c *Command) { c.Params, c.Items = &NodeRecord{Name: "\xff", LogKey: tooManyKeys[0]}, nil }, Malformed},
		"no time":                   {func(c *Command) { c.Time, c.NotAfter = 0, 0 }, BadLifetime},
		"a time before 1970":        {func(c *Command) { c.Time = -1 }, BadLifetime},
		"a time after 9999":         {func(c *Command) { c.Time, c.NotAfter = MaxTimeMillis+1, MaxTimeMillis+1 }, BadLifetime},
		"expiry before the start":   {func(c *Command) { c.NotAfter = c.Time - 1 }, BadLifetime},
		"valid for a day and more":  {func(c *Command) { c.NotAfter = c.Time + MaxCommandValidityMillis + 1 }, BadLifetime},
		"a lifetime that overflows": {func(c *Command) { c.Time, c.NotAfter = -1<<63, 1<<63-1 }, BadLifetime},
	} {
		t.Run(name, func(t *testing.T) {
			command := valid()
			c.change(command)
			_, err := command.Encode()
			refusal, ok := errors.AsType[*Error](err)
			if !ok || refusal.Kind != c.want {
				t.Fatalf("got %v, want %s", err, c.want)
			}
		})
	}
	if _, err := valid().Encode(); err != nil {
		t.Fatalf("the unmodified command is invalid: %v", err)
	}
}

func TestUnknownCommandKindsAreRefused(t *testing.T) {
	c := samples()[6].command
	header := samples()[6].signed().Header
	kindOffset := 1 + 32 + 16 + 8 + 8 + 1 + 33*len(c.Signers)
	for _, kind := range []uint8{0, uint8(commandKindCount), 255} {
		other := slices.Clone(header)
		other[kindOffset] = kind
		if _, err := DecodeCommand(other); !isMalformed(err) {
			t.Errorf("kind %d: %v", kind, err)
		}
	}
}

func TestInvalidListingBodiesAreRefused(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*ListingBody)
		want   Refusal
	}{
		"no part":                 {func(b *ListingBody) { b.Part = 0 }, BadField},
		"an unknown part":         {func(b *ListingBody) { b.Part = parts }, BadField},
		"no advice":               {func(b *ListingBody) { b.Action = 0 }, BadField},
		"an unknown advice":       {func(b *ListingBody) { b.Action = adviceCount }, BadField},
		"an unknown phase":        {func(b *ListingBody) { b.Phases = 1 }, BadField},
		"no purpose":              {func(b *ListingBody) { b.Purposes = 0 }, BadField},
		"an unknown purpose":      {func(b *ListingBody) { b.Purposes = AllPurposes + 1 }, BadField},
		"a fifth tier":            {func(b *ListingBody) { b.Tier = MaxTier + 1 }, BadField},
		"ends before it began":    {func(b *ListingBody) { b.OccurredTo = b.OccurredFrom - 1 }, BadField},
		"too much evidence":       {func(b *ListingBody) { b.Evidence = make([]Evidence, MaxEvidence+1) }, Malformed},
		"a long note":             {func(b *ListingBody) { b.Note = strings.Repeat("x", MaxTextBytes+1) }, Malformed},
		"a note in invalid UTF-8": {func(b *ListingBody) { b.Note = "\xc3\x28" }, Malformed},
		"an oversized body":       {func(b *ListingBody) { b.Note, b.NoteZH, b.LegalBasis, b.Exit.How = text512, text512, text512, text512 }, Malformed},
	} {
		t.Run(name, func(t *testing.T) {
			b := fullBody()
			c.change(b)
			_, err := b.Encode()
			if refusal, ok := errors.AsType[*Error](err); !ok || refusal.Kind != c.want {
				t.Fatalf("got %v, want %s", err, c.want)
			}
		})
	}
}

var text512 = strings.Repeat("x", MaxTextBytes)

// The largest command must fit in a leaf (one ledger entry), whatever its outcome.
func TestTheLargestLeafFits(t *testing.T) {
	eightKeyActor := actorNamed("eight", "1", "2", "3", "4", "5", "6", "7", "8")
	item, body := reportOn(KindIP, 1, foundingTime).itemAndBody(t)
	c := &Command{Author: eightKeyActor.id, Time: foundingTime, NotAfter: foundingTime, Signers: eightKeyActor.signers(MaxSigners),
		Params: &Listings{}, Items: slices.Repeat([]Item{item}, MaxItems)}
	signed, err := Sign(c, slices.Repeat([]Body{body}, MaxItems), eightKeyActor.keys...)
	if err != nil {
		t.Fatal(err)
	}
	l := Leaf{Header: signed.Header, Signatures: signed.Signatures, Outcomes: slices.Repeat([]Outcome{{Status: Revised}}, MaxItems)}
	if got := len(l.Encode()); got > MaxLeafBytes {
		t.Errorf("512 items signed by 8 make a leaf of %d bytes", got)
	}
	ruled := l
	ruled.Outcomes = slices.Repeat([]Outcome{{Status: Revised, DelayFrom: 1, ruling: rulingOutcome{source: ListingID{Leaf: 1}}}}, MaxItems)
	if decoded, err := DecodeLeaf(ruled.Encode()); err != nil || !slices.Equal(decoded.Outcomes, ruled.Outcomes) {
		t.Errorf("512 items with a delay and a ruling are not read back: %v", err)
	}
	l.Header = make([]byte, MaxHeaderBytes)
	if got := len(l.Encode()); got > MaxLeafBytes {
		t.Errorf("the largest header makes a leaf of %d bytes", got)
	}
	if decoded, err := DecodeLeaf(l.Encode()); err != nil || len(decoded.Outcomes) != MaxItems {
		t.Errorf("the largest leaf is not read back: %v", err)
	}
	if got := len(decodeAndEncodeItem(t, item)); got != maxItemBytes {
		t.Errorf("an item has %d bytes, not %d", got, maxItemBytes)
	}
}

// decodeAndEncodeItem verifies that an item survives a round trip, and returns its encoding.
func decodeAndEncodeItem(t *testing.T, item Item) []byte {
	r := readerOf("item", item.appendTo(nil))
	decoded := readItem(r)
	if err := r.done(); err != nil || !reflect.DeepEqual(decoded, item) {
		t.Fatalf("an item is not read back: %v", err)
	}
	return decoded.appendTo(nil)
}

func TestOversizedInputIsRefusedBeforeDecoding(t *testing.T) {
	for name, err := range map[string]error{
		"header": errorOf(DecodeCommand(make([]byte, MaxHeaderBytes+1))),
		"signed": errorOf(DecodeSigned(make([]byte, MaxEntryBytes))),
		"entry":  errorOf(DecodeEntry(make([]byte, MaxEntryBytes+1))),
		"leaf":   errorOf(DecodeLeaf(make([]byte, MaxLeafBytes+1))),
		"body":   errorOf(DecodeListingBody(make([]byte, MaxBodyBytes+1))),
	} {
		if !isMalformed(err) || !strings.Contains(err.Error(), "at most") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func errorOf(_ any, err error) error { return err }

// An empty body still has its salt, and an erased body has none.
func TestAnEmptyBodyIsNotAnErasedOne(t *testing.T) {
	s := samples()[6].signed()
	s.Bodies = []Body{{}, NewBody(nil)}
	decoded, err := DecodeSigned(s.Encode())
	if err != nil {
		t.Fatal(err)
	}
	if !decoded.Bodies[0].Erased() || decoded.Bodies[1].Erased() || decoded.Bodies[1].Commit() != s.Bodies[1].Commit() {
		t.Errorf("got %v", decoded.Bodies)
	}
	if _, err := ReadBody(make([]byte, 15)); !isMalformed(err) {
		t.Errorf("a body of 15 bytes: %v", err)
	}
}

func TestSigningNeedsAKeyForEachSigner(t *testing.T) {
	s := samples()[0]
	if _, err := Sign(s.command, nil, hub.keys[0]); err == nil {
		t.Error("Sign accepted one key for two signers")
	}
}
