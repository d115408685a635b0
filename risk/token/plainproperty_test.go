package token

import (
	"fmt"
	"strings"
	"testing"
	"unicode"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/risk"
)

// speller draws a spelling of the n-th subject of a kind.
type speller func(t *rapid.T, n int) string

func oneOf(t *rapid.T, choices ...string) string { return rapid.SampledFrom(choices).Draw(t, "choice") }

// lettersOf returns a word that only the number n has. Its letters may have accents.
func lettersOf(t *rapid.T, n int) (word string) {
	for _, digit := range fmt.Sprint(n) {
		word += oneOf(t, strings.Split([]string{"aáÀä", "eéÊę", "iíÎı", "oóÖø", "uúÜů", "nñŃ", "cçČ", "sšŞ", "lłĽ", "dđĎ"}[digit-'0'], "")...)
	}
	return word
}

func spellName(t *rapid.T, n int) string {
	words := rapid.Permutation([]string{"Tamir", "Al" + oneOf(t, " ", "-", " - ", "–") + "Sa" + oneOf(t, "", "'", "’") + "id", lettersOf(t, n)}).Draw(t, "order")
	return namePrefix + strings.Join(words, oneOf(t, " ", ", ", "  "))
}

func spellChineseName(t *rapid.T, n int) (name string) {
	for _, digit := range fmt.Sprint(n) {
		name += oneOf(t, "", " ", "　", "·", ".") + string([]rune("韩岚林江阿里木买提王")[digit-'0'])
	}
	return namePrefix + "张" + name
}

func spellCompany(t *rapid.T, n int) string {
	quote := oneOf(t, "", `"`)
	return namePrefix + quote + lettersOf(t, n) + quote + oneOf(t, " & ", " and ", "&") + "Sons " + oneOf(t, "Co., Ltd.", "Company Limited", "CO LTD", "Co. Limited")
}

func spellPair(t *rapid.T, n int) string { return "0102" + oneOf(t, "/", `\/`, " / ") + fmt.Sprint(n) }

func spellDevice(t *rapid.T, n int) string {
	return fmt.Sprintf(oneOf(t, "6b1f0c52-77aa-4e0b-9d21-%012x", "6B1F0C52-77AA-4E0B-9D21-%012X", "6b1f0c5277aa4e0b9d21%012x", "6B1F0C5277AA4E0B9D21%012X"), n)
}

func spellCard(_ *rapid.T, n int) string {
	for digit := 0; ; digit++ {
		if number, err := normaliseCard(fmt.Sprintf("411111%09d%d", n, digit)); err == nil {
			return number
		}
	}
}

func spellWith(formats ...string) speller {
	return func(t *rapid.T, n int) string { return fmt.Sprintf(oneOf(t, formats...), n) }
}

var spellers = map[risk.Kind][]speller{
	risk.KindPerson:  {spellName, spellChineseName, spellWith("FR/PASSPORT/%d", "FR/护照/%d", "fr/passeport/%d")},
	risk.KindCompany: {spellCompany, spellChineseName}, risk.KindAgent: {spellCompany, spellWith("GB/CRN/%d")},
	risk.KindMerchant: {spellPair}, risk.KindTerminal: {spellPair}, risk.KindStore: {spellPair}, risk.KindAccount: {spellPair},
	risk.KindDevice: {spellDevice, spellWith("Till/%d", `Till\/%d`)}, risk.KindMiniProgram: {spellWith("wx%d")},
	risk.KindCard: {spellCard}, risk.KindPhone: {spellWith("1380013%d", "+86 138 001 3%d")},
	risk.KindIP: {spellWith("2001:db8::%d")}, risk.KindDomain: {spellWith("shop%d.example")},
	risk.KindEmail: {spellWith("mule%d@gmail.com", "m.u.le%d+shop@gmail.com", "Mule.%d@googlemail.com"), spellWith("a+%d@firm.example")},
	risk.KindURL: {spellWith("http://a.example/%d", "https://a.example/%d/", "hxxp://a.example/%d?utm_source=x"),
		spellWith("https://a.example/q?id=%d", "http://a.example/q/?id=%d&gclid=1"), spellWith("wxp://f2f%d")},
	risk.KindWallet: {spellWith("eth:0x%040d", "eip155:1:0x%040d", "0x%040d"), spellWith("kplus:081234%d"), spellWith("ecny:002200001234%d"), spellWith("near:a%d")},
}

// wrap may put a value between any brackets or quotation marks, and end it with a comma or semicolon.
func wrap(t *rapid.T, value string) string {
	for range rapid.IntRange(0, 2).Draw(t, "layers") {
		opening, closing := rapid.RuneFrom([]rune("<[({【"), unicode.Ps), rapid.RuneFrom([]rune(">])}】"), unicode.Pe)
		if rapid.Bool().Draw(t, "quoted") {
			opening = rapid.RuneFrom([]rune("\"'`"), unicode.Quotation_Mark, unicode.Pi, unicode.Pf)
			closing = opening
		}
		value = string(opening.Draw(t, "opening")) + value + string(closing.Draw(t, "closing"))
	}
	return value + oneOf(t, "", "", ",", ";", "，", "；")
}

func TestEachSpellingIsFoundOrRefusedAndOthersStayDifferent(t *testing.T) {
	ring := testKeyring(t, risk.ProtocolVersion)
	for _, kind := range risk.AllKinds() {
		t.Run(kind.String(), rapid.MakeCheck(func(t *rapid.T) {
			spell := rapid.SampledFrom(spellers[kind]).Draw(t, "speller")
			numbers := rapid.SliceOfNDistinct(rapid.IntRange(1000, 9999), 2, 2, rapid.ID).Draw(t, "subjects")
			for range 10 {
				listed, asked := spell(t, numbers[0]), spell(t, numbers[0])
				if isFound, err := ring.finds(kind, listed, asked); !isFound {
					t.Fatalf("listed %q, asked %q: not found, %v", listed, asked, err)
				}
				listed, asked = wrap(t, listed), wrap(t, asked)
				if isFound, err := ring.finds(kind, listed, asked); !isFound && err == nil {
					t.Fatalf("listed %q, asked %q: accepted, but not found", listed, asked)
				}
				other := wrap(t, spell(t, numbers[1]))
				if isFound, _ := ring.finds(kind, listed, other); isFound {
					t.Fatalf("listed %q, asked %q: found", listed, other)
				}
			}
		}))
	}
}
