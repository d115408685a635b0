// Package envelope compresses large commands for the Raft log. The ledger has the original commands.
//
// An envelope has the form of a signed command:
//
//	header "s2" | no signatures | one body: a salt of zeros, and the S2 block of the encoded command
//
// A follower refuses a whole message if it cannot decode one entry. With this form, an older program
// accepts the message, and so reaches the command that raised the protocol, at which it must stop.
// No command has this header, so an envelope that is not unwrapped is refused and adds no leaf.
package envelope

import (
	"github.com/klauspost/compress/s2"

	"github.com/risknet/risknet/risk"
)

// FirstProtocol is the first protocol in which the log may have envelopes.
const FirstProtocol = 9

const (
	header = "s2"
	// minCommandBytes is the size of about ten reports. Smaller commands have too few repetitions.
	minCommandBytes = 4 << 10
	// maxBlockBytes is the largest body that an entry may have.
	maxBlockBytes = risk.MaxRuleSetBytes
)

// Wrap returns an envelope with the command. It returns the command itself if that is small, or if
// compression saves less than an eighth.
func Wrap(command *risk.Signed) *risk.Signed {
	encoded := command.Encode()
	if len(encoded) < minCommandBytes {
		return command
	}
	block := s2.Encode(nil, encoded)
	if len(block) > min(len(encoded)*7/8, maxBlockBytes) {
		return command
	}
	return &risk.Signed{Header: []byte(header), Bodies: []risk.Body{{Data: block}}}
}

// Unwrap returns the command in an envelope. If signed is not a valid envelope, it returns signed.
func Unwrap(signed *risk.Signed) *risk.Signed {
	if ContentBytes(signed) == 0 {
		return signed
	}
	encoded, err := s2.Decode(nil, signed.Bodies[0].Data)
	if err != nil {
		return signed
	}
	command, err := risk.DecodeSigned(encoded)
	if err != nil {
		return signed
	}
	return command
}

// ContentBytes returns the size of the command in an envelope, without decompressing it. It returns
// zero if signed is not an envelope, or if it declares more bytes than an entry may have.
func ContentBytes(signed *risk.Signed) int {
	if string(signed.Header) != header || len(signed.Signatures) != 0 || len(signed.Bodies) != 1 {
		return 0
	}
	size, err := s2.DecodedLen(signed.Bodies[0].Data)
	if err != nil || size > risk.MaxEntryBytes {
		return 0
	}
	return size
}

// DecodeEntry decodes an entry of the log, and unwraps its command under any protocol.
func DecodeEntry(data []byte) (*risk.Entry, error) {
	entry, err := risk.DecodeEntry(data)
	if err != nil {
		return nil, err
	}
	entry.Signed = Unwrap(entry.Signed)
	return entry, nil
}
