package ledger

import "testing"

func TestSignaturesAreValidForOneMessageOnly(t *testing.T) {
	signer := must[Signer](t)(NewSigner(testOrigin, testKey(0)))
	verifier := must[Verifier](t)(NewVerifier(testOrigin, publicOf(testKey(0))))
	hash, storedAt := Hash{1, 2}, int64(1_790_000_000_000)
	message := must[[]byte](t)(SignMessage(hash, signer))
	receipt := must[[]byte](t)(SignReceipt(hash, storedAt, signer))
	if want := readFrozenVectors(t); string(message) != want.Message || string(receipt) != want.Receipt {
		t.Errorf("got message and receipt\n%q\n%q\nwant\n%q\n%q", message, receipt, want.Message, want.Receipt)
	}
	if err := VerifyMessage(message, hash, verifier); err != nil {
		t.Error(err)
	}
	if err := VerifyReceipt(receipt, hash, storedAt, verifier); err != nil {
		t.Error(err)
	}

	otherKey := must[Verifier](t)(NewVerifier(testOrigin, publicOf(testKey(1))))
	otherNetwork := must[Verifier](t)(NewVerifier("another.example", publicOf(testKey(0))))
	promise := must[[]byte](t)(SignPromise(Promise{Origin: testOrigin, Command: hash}, signer))
	for name, err := range map[string]error{
		"another message":                  VerifyMessage(message, Hash{1, 3}, verifier),
		"a message of another node":        VerifyMessage(message, hash, otherKey),
		"a message of another network":     VerifyMessage(message, hash, otherNetwork),
		"a receipt as a message":           VerifyMessage(receipt, hash, verifier),
		"a promise as a message":           VerifyMessage(promise, hash, verifier),
		"an empty signature":               VerifyMessage(nil, hash, verifier),
		"the receipt for another message":  VerifyReceipt(receipt, Hash{1, 3}, storedAt, verifier),
		"the receipt at another time":      VerifyReceipt(receipt, hash, storedAt+1, verifier),
		"the receipt of another node":      VerifyReceipt(receipt, hash, storedAt, otherKey),
		"a message as a receipt":           VerifyReceipt(message, hash, storedAt, verifier),
		"the receipt with a changed digit": VerifyReceipt([]byte(string(receipt[:80])+"f"+string(receipt[81:])), hash, storedAt, verifier),
	} {
		if err == nil {
			t.Errorf("%s: got no error", name)
		}
	}
}
