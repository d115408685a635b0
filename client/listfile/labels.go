package listfile

import (
	"strconv"
	"strings"

	"github.com/risknet/risknet/risk/outcome"
)

// A label says whether a row is fraud. It is a yes or no, or a payment result such as Chargeback.

var (
	yesWords = wordSet("1 y yes true t on 是 真 wahr vrai")
	noWords  = wordSet("0 n no false f off 否 假 falsch faux")
	// goodWords mean "not fraud" in any column.
	goodWords = wordSet("legit legitimate genuine not_fraud non_fraud nonfraud no_fraud confirmed_good false_positive 非欺诈 非诈骗 排除欺诈 误报")
	// goodLabels mean "not fraud" only in a column of labels. Elsewhere, they may describe a status.
	goodLabels = wordSet("good normal 正常")
	// labelTitles name a column of labels without saying what yes means.
	labelTitles = wordSet("label labels class target fraud_label isfraud 欺诈 标签 样本标签 欺诈标签 欺诈标记")
)

// cellWord normalises a cell for a lookup in a set of words. A number keeps its sign, because many
// exports write -1 for "good" or "not known".
func cellWord(cell string) string {
	cell = normaliseCell(cell)
	if unsigned := strings.TrimLeft(cell, "-−"); unsigned != "" && isDigit(unsigned[0]) {
		return RemoveZeroDecimals(cell)
	}
	return NormaliseTitle(cell)
}

// isNegativeNumber reports whether a word from cellWord is a number such as -1.
func isNegativeNumber(word string) bool {
	if !strings.HasPrefix(word, "-") && !strings.HasPrefix(word, "−") {
		return false
	}
	_, err := strconv.ParseFloat(strings.TrimLeft(word, "-−"), 64)
	return err == nil
}

// ParseYesNo reads a cell such as 1, 0.0, TRUE or 否. ok is false for any other text, including -1.
func ParseYesNo(cell string) (isYes, ok bool) {
	word := cell
	if !yesWords[word] && !noWords[word] {
		word = cellWord(cell)
	}
	return yesWords[word], yesWords[word] || noWords[word]
}

// ParseLabel reads a cell of a column that marks frauds. It is like [ParsePaymentResult], but also
// reads yes as confirmed_fraud and no as confirmed_good.
func ParseLabel(cell string) string {
	isYes, isYesOrNo := ParseYesNo(cell)
	switch {
	case isYes:
		return outcome.ConfirmedFraud.String()
	case isYesOrNo || goodLabels[foldWord(cell)]:
		return outcome.ConfirmedGood.String()
	}
	return ParsePaymentResult(cell)
}

// isLabelTitle reports whether a column has labels, such as "label" or "is_fraud".
func isLabelTitle(title string) bool {
	return labelTitles[NormaliseTitle(title)] || wrongdoingWords[questionTopic(title)]
}

// deniesFraud reports whether a word from cellWord marks its row as not fraud, or as not known.
func deniesFraud(word string, isLabelColumn bool) bool {
	return goodWords[word] || isLabelColumn && (noWords[word] || goodLabels[word] || isNegativeNumber(word))
}
