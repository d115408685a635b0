package risk

import "fmt"

// Signer identifies one key that signs a command. Reporter is the id of the key's institution.
type Signer struct {
	Reporter  ID
	Key       ID
	Algorithm Algorithm
}

// Command is a request to change the replicated state. Its encoding is called the header, and the
// author signs these bytes. The header holds the fields that must stay readable forever. Data that
// may have to be erased is sent separately, in one [Body] for each item. The header contains only a
// salted hash of each body. The byte layout is:
//
//	u8 version=1 | network 32 | author 16 | i64 time | i64 not_after |
//	u8 signers { reporter 16 | key 16 | u8 algorithm } |
//	u8 kind | params by kind | u16 items { item }
//
// The first signer is a key of the author. The header lists all signers, so nobody can remove a
// signature in transit. Time and NotAfter are in Unix milliseconds.
type Command struct {
	Network  Hash // id of the [FoundNetwork] command; zero in that command
	Author   ID   // pseudonymous id of the sending institution
	Time     int64
	NotAfter int64
	Signers  []Signer
	Params   Params
	Items    []Item
}

// Params holds the fields that are specific to one kind of command.
type Params interface {
	Kind() CommandKind
	appendTo(dst []byte) []byte
	read(*reader)

	// apply changes the state. If it refuses the command, it must do so before its first write. It
	// must have the same result on every node, so it must not depend on a clock, on the iteration
	// order of a map or on floating point.
	apply(*stateMachine) error
}

// Encode returns the header, which is the bytes to sign. It returns an error if the command breaks
// a limit of the format, so that nobody signs an invalid command.
func (c *Command) Encode() ([]byte, error) {
	header := c.appendTo(make([]byte, 0, 256+len(c.Items)*maxItemBytes))
	if _, err := DecodeCommand(header); err != nil {
		return nil, err
	}
	return header, nil
}

func (c *Command) appendTo(dst []byte) []byte {
	dst = append(dst, codecVersion)
	dst = append(dst, c.Network[:]...)
	dst = append(dst, c.Author[:]...)
	dst = putI64(dst, c.Time)
	dst = putI64(dst, c.NotAfter)
	dst = append(dst, uint8(len(c.Signers)))
	for _, s := range c.Signers {
		dst = append(dst, s.Reporter[:]...)
		dst = append(dst, s.Key[:]...)
		dst = append(dst, uint8(s.Algorithm))
	}
	dst = append(dst, uint8(c.Params.Kind()))
	dst = c.Params.appendTo(dst)
	dst = putU16(dst, uint16(len(c.Items)))
	for i := range c.Items {
		dst = c.Items[i].appendTo(dst)
	}
	return dst
}

// DecodeCommand decodes and validates a header. It refuses unknown enumeration values, exceeded
// limits and trailing bytes.
func DecodeCommand(header []byte) (*Command, error) {
	if len(header) > MaxHeaderBytes {
		return nil, refuse(Malformed, "command", "the command has %d bytes; at most %d are allowed, so send fewer items", len(header), MaxHeaderBytes)
	}
	r := readerOf("command", header)
	r.version()
	c := &Command{Network: r.hash(), Author: r.id(), Time: r.i64(), NotAfter: r.i64()}
	c.Signers = readSigners(r)
	c.Params = readParams(r, CommandKind(r.u8()))
	count := r.count(MaxItems, minItemBytes)
	c.Items = make([]Item, count)
	for i := range c.Items {
		c.Items[i] = readItem(r)
	}
	if err := r.done(); err != nil {
		return nil, err
	}
	return c, c.validate()
}

// readParams reads the fields that are specific to the kind of command.
//
// A reader that is passed to an interface method escapes to the heap, so Params.read gets a copy of
// r. Most commands are of KindListings. They avoid that allocation by a direct call.
func readParams(r *reader, kind CommandKind) Params {
	spec := kind.spec()
	if spec.params == nil {
		r.fail("this protocol does not support command kind %d", kind)
		return nil
	}
	p := spec.params()
	if listings, ok := p.(*Listings); ok {
		listings.read(r)
		return p
	}
	readerCopy := *r
	p.read(&readerCopy)
	*r = readerCopy
	return p
}

func readSigners(r *reader) []Signer {
	n := int(r.u8())
	if n == 0 || n > MaxSigners {
		r.fail("the command has %d signers; 1 to %d are allowed", n, MaxSigners)
		return nil
	}
	signers := make([]Signer, n)
	for i := range signers {
		signers[i] = Signer{Reporter: r.id(), Key: r.id(), Algorithm: Algorithm(r.u8())}
		if signers[i].Algorithm != Ed25519 {
			r.fail("unsupported signature algorithm %d; this protocol supports only 1 (Ed25519)", signers[i].Algorithm)
		}
	}
	return signers
}

// validate performs the validation that does not need the replicated state.
func (c *Command) validate() error {
	if c.Time <= 0 || c.Time > MaxTimeMillis {
		return refuse(BadLifetime, "time", "must be in milliseconds since 1970, up to the year 9999")
	}
	if c.NotAfter < c.Time || c.NotAfter-c.Time > MaxCommandValidityMillis {
		return refuse(BadLifetime, "not_after", "the expiry must be 0 to 24 hours after the command's time")
	}
	if c.Signers[0].Reporter != c.Author {
		return refuse(Malformed, "signers", "the first signer must be the author")
	}
	for i, s := range c.Signers {
		for _, other := range c.Signers[:i] {
			if s.Key == other.Key && s.Reporter == other.Reporter {
				return refuse(Malformed, "signers", "key %s appears twice", s.Key)
			}
		}
	}
	// Item operations form groups, each identified by its main operation. A command accepts one
	// group, or no items if mainOp is zero.
	mainOp := c.Params.Kind().spec().mainItemOp
	for i := range c.Items {
		if itemOperations[c.Items[i].Op].mainItemOp != mainOp {
			return refuse(Malformed, fmt.Sprintf("items[%d]", i), "a %s command cannot carry this item", c.Params.Kind())
		}
	}
	switch {
	case mainOp == 0 && len(c.Items) > 0:
		return refuse(Malformed, "items", "a %s command must not have items", c.Params.Kind())
	case mainOp == ItemDocument && len(c.Items) != 1:
		return refuse(Malformed, "items", "a %s command must have exactly one item", c.Params.Kind())
	case mainOp != 0 && len(c.Items) == 0:
		return refuse(Malformed, "items", "a %s command must have at least one item", c.Params.Kind())
	}
	return nil
}

// CommandID returns the id of a command. It is the hash of the signed bytes.
func CommandID(header []byte) Hash { return hashWithDomain(domainCommand, header) }
