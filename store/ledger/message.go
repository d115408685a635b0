package ledger

import "fmt"

// When one institution sends a message to another, the sending node signs the message and the
// receiving node signs a receipt. Each signature is a signed note (golang.org/x/mod/sumdb/note)
// whose text contains the SHA-256 of the message. In this file, origin is the name of the network.

// MessageText returns the text that the sender of a message signs: <origin>/message, and the hash
// in hex.
func MessageText(origin string, message Hash) string {
	return fmt.Sprintf("%s/message\n%x\n", origin, message)
}

// ReceiptText returns the text that the receiver of a message signs: <origin>/receipt, the hash in
// hex, and the time at which the receiver stored the message, in Unix milliseconds.
func ReceiptText(origin string, message Hash, storedAt int64) string {
	return fmt.Sprintf("%s/receipt\n%x\n%d\n", origin, message, storedAt)
}

// SignMessage signs a message. It uses the signer's name as the origin.
func SignMessage(message Hash, signer Signer) ([]byte, error) {
	return signStatement(signer.Name(), MessageText(signer.Name(), message), signer)
}

// SignReceipt signs a receipt.
func SignReceipt(message Hash, storedAt int64, signer Signer) ([]byte, error) {
	return signStatement(signer.Name(), ReceiptText(signer.Name(), message, storedAt), signer)
}

// VerifyMessage verifies a node's signature of a message.
func VerifyMessage(signed []byte, message Hash, verifier Verifier) error {
	lines, err := openStatement(signed, "message", 2, verifier)
	if err != nil {
		return err
	}
	if lines[1] != fmt.Sprintf("%x", message) {
		return fmt.Errorf("the signature of %s is for another message", verifier.Name())
	}
	return nil
}

// VerifyReceipt verifies a node's receipt for a message stored at storedAt.
func VerifyReceipt(signed []byte, message Hash, storedAt int64, verifier Verifier) error {
	lines, err := openStatement(signed, "receipt", 3, verifier)
	if err != nil {
		return err
	}
	if lines[1] != fmt.Sprintf("%x", message) || lines[2] != fmt.Sprint(storedAt) {
		return fmt.Errorf("the signature of %s is for another receipt", verifier.Name())
	}
	return nil
}
