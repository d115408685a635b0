package token

import "github.com/risknet/risknet/risk"

// pairBytes maps each character that appendPairTokens accepts to its upper-case form, and all other
// characters to zero. A pair is an identifier of the form CODE/number.
var pairBytes = func() (upper [256]byte) {
	for c := byte('0'); c <= '9'; c++ {
		upper[c] = c
	}
	for c := byte('A'); c <= 'Z'; c++ {
		upper[c], upper[c|0x20] = c, c
	}
	upper['-'], upper['_'], upper['.'], upper['/'] = '-', '_', '.', '/'
	return upper
}()

// pairKinds are the kinds whose identifiers are pairs.
var pairKinds = [risk.Kinds]bool{risk.KindMerchant: true, risk.KindTerminal: true, risk.KindStore: true, risk.KindAccount: true}

// appendPairTokens is a fast path for appendTextTokens that allocates less. It handles pairs that
// only need upper-casing, which covers most pairs sent by programs. For any other input, it appends
// nothing and returns false.
func (r *Keyring) appendPairTokens(dst []risk.TokenLookup, kind risk.Kind, raw string) (_ []risk.TokenLookup, isPair bool) {
	var buffer [64]byte
	if !pairKinds[kind] || len(raw) > len(buffer) {
		return dst, false
	}
	slash, dash := -1, 0
	for i := range len(raw) {
		c := pairBytes[raw[i]]
		buffer[i] = c
		switch c {
		case 0:
			return dst, false
		case '/':
			if slash >= 0 {
				return dst, false
			}
			slash = i
		case '-':
			dash = i
		}
	}
	if slash <= 0 || slash == len(raw)-1 {
		return dst, false
	}
	if kind == risk.KindAccount && (dash > slash || slash == 8 || slash == 11) {
		return dst, false // the number has a dash, or the code may be a BIC
	}
	if value := buffer[:len(raw)]; r.codes == nil {
		dst = appendTokens(r, dst, kind, risk.Scope{}, value)
	} else {
		dst = r.appendCodeTokens(dst, kind, string(value))
	}
	if kind == risk.KindAccount {
		dst = r.appendCardTokens(dst, raw)
	}
	return dst, true
}
