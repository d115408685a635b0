package token

import (
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/internal/i18n"
)

// walletAliasProtocol is the first protocol in which a wallet with an alias is also looked up under the known
// operator. Under earlier protocols, checks and their replays must agree with nodes that do not do this.
const walletAliasProtocol = 12

// WalletAlias returns the operator's name in the input, such as wechat港币钱包, if it is a spelling of another operator
// than that of the normal form. Otherwise it returns "".
func (s Subject) WalletAlias() string { return s.walletAlias }

func (s *Subject) recordWalletAlias(raw string) {
	operator, _, _ := strings.Cut(s.Value, ":")
	name := operator
	if raw != s.Value && strings.ContainsAny(raw, "(（") { // the normal form may have lost a note, as in 微信(港币钱包)
		name, _, _ = strings.Cut(norm.NFKC.String(raw), ":")
		name = strings.Trim(name, "0123456789+-/ ")
	} else if !isOperatorSpelling(name) {
		return
	}
	if known := WalletOperatorOf(name); known != "" && known != operator {
		s.walletAlias = name
	}
}

// walletAtKnownOperator returns the normal form of a wallet with an alias under the operator's known name.
func (s *Subject) walletAtKnownOperator() string {
	operator := WalletOperatorOf(s.walletAlias)
	_, number, _ := strings.Cut(s.Value, ":")
	return operator + ":" + walletOperators[operator].nationalNumber(number)
}

// walletAliasNote names the spelling to use instead of an unknown code. The codes of other kinds are in upper case.
func walletAliasNote(code string) (note i18n.Text, isAlias bool) {
	return i18n.Textf("%q is another spelling of a wallet operator; use %s", code, WalletOperatorOf(code)), isOperatorSpelling(code)
}
