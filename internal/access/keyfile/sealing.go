package keyfile

import "encoding/pem"

const sealingBlockType = "RISKNET SEALING KEY"

// SealingName returns the name of the sealing key file that an institution's profiles find in their own directory.
//
// Profiles do not list this file, because setup scripts append their own sealing_keys line, and YAML allows only
// one. Those scripts also name their files NAME.seal, so this name must differ.
func SealingName(institution string) string { return institution + ".sealing-key" }

// SealingBlock returns the PEM block of a private sealing key.
func SealingBlock(private []byte) *pem.Block {
	return &pem.Block{Type: sealingBlockType, Bytes: private}
}

// SealingKey returns the private sealing key in a file's text, or nil if there is none.
func SealingKey(text []byte) []byte {
	block, _ := pem.Decode(text)
	if block == nil || block.Type != sealingBlockType {
		return nil
	}
	return block.Bytes
}
