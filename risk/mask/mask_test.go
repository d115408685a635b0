package mask

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/risknet/risknet/risk"
)

// notes pairs each text with its masked form, or with "" if it must stay unchanged.
var notes = []struct{ text, masked string }{
	// Texts with personal numbers.
	{"受害人身份证11010519491231002X，已报案", "受害人身份证11**************2X，已报案"},
	{"客户 110101 19900307 7571 名下三张卡", "客户 11**** ******** **71 名下三张卡"},
	{"张某，证件号码：11010119900307757x", "张某，证件号码：11**************7x"},
	{"卡6222021234567890128涉嫌洗钱", "卡62***************28涉嫌洗钱"},
	{"card 4111 1111 1111 1111 was skimmed", "card 41** **** **** **11 was skimmed"},
	{"Amex 3782-822463-10005 charged back", "Amex 37**-******-***05 charged back"},
	{"手机13800138000已停机", "手机13*******00已停机"},
	{"回访 138 0013 8000 无人接听", "回访 13* **** **00 无人接听"},
	{"called +86-138-0013-8000 twice", "called +86-***-****-**00 twice"},
	{"联系 8613800138000、０１０－６５５５１２３４", "联系 86*********00、０１*－******３４"},
	{"his mobile is 13800138000/13900139000", "his mobile is 13*******00/13*******00"},
	{"座机02165551234，分机 8", "座机02*******34，分机 8"},
	{"London office: +44 20 7946 0958.", "London office: +44 ** **** **58."},
	{"邮箱zhang.san@example.com请勿回复", "邮箱zh***.***@*******.*om请勿回复"},
	{"write to a@b.cn", "write to *@*.cn"},
	{"wrote from 张三@例子.中国", "wrote from **@**.中国"},
	{"汇入账号 310066661018000123456 后转出", "汇入账号 31*****************56 后转出"},
	{"IBAN DE89 3704 0044 0532 0130 00 was used", "IBAN DE** **** **** **** **** 00 was used"},
	{"护照号E12345678", "护照号E1*****78"},
	{"１３８００１３８０００", "１３*******００"},
	{"138\u200b0013\u200b8000", "13*********00"},

	// Texts without a personal number.
	{"案号(2026)粤03刑初117号", ""},
	{"case 2026-0017-442, see file 0512-20260017", ""},
	{"涉案金额 1,380,013,800.00 元，共 12 笔", ""},
	{"amount 13500000 CNY on 2026-12-22 10:35:04", ""},
	{"账户50000000元被冻结", ""},
	{"订单号 20261222103504123456，2026年12月22日", ""},
	{"order 202612221035041234 refunded", ""},
	{"微信支付单号4200001234202612221234567890", ""},
	{"2026-12-20 2026-12-21 2026-12-22 三天内 4500 3000 2000", ""},
	{"报警电话110，客服95588、400-820-8888", ""},
	{"商户号 102100099996，终端 00012345", ""},
	{"单价3@2.50，共@张三处理", ""},
	{"收益 +50000000", ""},
	{"trace 550e8400-e29b-41d4-a716-446655440000", ""},
	{"", ""},
}

func TestPersonalNumbersAreMasked(t *testing.T) {
	for _, note := range notes {
		want := note.masked
		if want == "" {
			want = note.text
		}
		if got := Text(note.text); got != want {
			t.Errorf("%s\n is masked as %s\n want         %s", note.text, got, want)
		}
	}
}

// These false positives are accepted, so that no personal number is missed.
func TestKnownFalsePositives(t *testing.T) {
	for _, text := range []string{
		"order 3218765432109874", // passes Luhn's check by chance, like one in ten
		"流水13500000000",          // 11 digits that begin like a mobile number
		"电话 4008208888",          // a hotline number after the word for "phone"
	} {
		if Text(text) == text {
			t.Errorf("%s is not masked; move it to the notes without a personal number", text)
		}
	}
}

func TestReferenceIsMaskedOnlyIfItIsOneNumber(t *testing.T) {
	for text, want := range map[string]string{
		"13800138000":          "13*******00",
		" 11010519491231002X ": " 11**************2X ",
		"a.b@example.com":      "*.*@*******.*om",
		"2026/13800138000":     "2026/13800138000",
		"京公刑字13800138000号":     "京公刑字13800138000号",
		"QDi.001":              "QDi.001",
	} {
		if got := IfPersonalNumber(text); got != want {
			t.Errorf("%q is masked as %q, want %q", text, got, want)
		}
	}
}

// surroundings are placed before and after the random numbers.
var surroundings = []string{"", " ", "，", "客户", "号", ":", "(", ")", "\n", " 2026-12-22 ", "¥500 ", "/", "。", "tel", "已查", ", ", "“", "”", "；"}

func TestRandomPersonalNumbersAreMasked(t *testing.T) {
	seed := uint64(time.Now().UnixNano())
	if envSeed, err := strconv.ParseUint(os.Getenv("RISKNET_SEED"), 10, 64); err == nil {
		seed = envSeed
	}
	r := rand.New(rand.NewPCG(seed, 0))
	for range 50_000 {
		personalNumber := personalNumberGenerators[r.IntN(len(personalNumberGenerators))](r)
		text := surroundings[r.IntN(len(surroundings))] + personalNumber + surroundings[r.IntN(len(surroundings))]
		if got := Text(text); strings.Contains(got, personalNumber) {
			t.Fatalf("masked text %q still has the number %q (RISKNET_SEED=%d)", got, personalNumber, seed)
		}
	}
}

var personalNumberGenerators = []func(*rand.Rand) string{
	func(r *rand.Rand) string { // identity number, GB 11643
		day := time.Date(1930+r.IntN(90), time.Month(1+r.IntN(12)), 1+r.IntN(28), 0, 0, 0, 0, time.UTC)
		number := fmt.Sprintf("%06d%s%03d", 110000+r.IntN(540000), day.Format("20060102"), r.IntN(1000))
		remainder := 0
		for _, c := range number {
			remainder = (remainder + int(c-'0')) * 2 % 11
		}
		return number + string("10X98765432"[remainder])
	},
	func(r *rand.Rand) string { // card
		number := []string{"62", "4", "51", "2221", "35", "37", "6011", "955880", "81"}[r.IntN(9)]
		for length := 13 + r.IntN(7); len(number) < length-1; {
			number += strconv.Itoa(r.IntN(10))
		}
		return number + luhnCheckDigit(number)
	},
	func(r *rand.Rand) string { return fmt.Sprintf("1%d%09d", 3+r.IntN(7), r.IntN(1e9)) }, // mobile
	func(r *rand.Rand) string { // e-mail
		name, host := randomText(r, "abcxyz019._%+-", 1+r.IntN(20)), randomText(r, "abcxyz019", 1+r.IntN(12))
		return "n" + name + "@" + host + "." + []string{"com", "cn", "com.cn", "io", "museum"}[r.IntN(5)]
	},
}

func luhnCheckDigit(number string) string {
	sum := 0
	for i := range len(number) {
		digit := int(number[len(number)-1-i] - '0')
		if i%2 == 0 {
			digit = digit*2/10 + digit*2%10
		}
		sum += digit
	}
	return strconv.Itoa((10 - sum%10) % 10)
}

func randomText(r *rand.Rand, alphabet string, n int) string {
	text := make([]byte, n)
	for i := range text {
		text[i] = alphabet[r.IntN(len(alphabet))]
	}
	return string(text)
}

// A masked text must not be longer than the original, and must stay the same if it is masked again.
// Otherwise a later import of the same list would change the listing.
func FuzzText(f *testing.F) {
	for _, note := range notes {
		f.Add(note.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if len(text) > risk.MaxTextBytes || !utf8.ValidString(text) {
			return
		}
		masked := Text(text)
		switch maskedAgain := Text(masked); {
		case maskedAgain != masked:
			t.Errorf("%q is masked as %q, and masked again as %q", text, masked, maskedAgain)
		case !utf8.ValidString(masked) || len(masked) > len(text):
			t.Errorf("%q is masked as %q", text, masked)
		}
	})
}

func BenchmarkText(b *testing.B) {
	for name, text := range map[string]string{"clean": "涉嫌电信诈骗，案号2026-17", "one": "手机13800138000已停机"} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				Text(text)
			}
		})
	}
}

func TestReferenceMasksOnlyLabelledNumbers(t *testing.T) {
	for text, want := range map[string]string{
		"卡号6225884278343796":                  "卡号62************96",
		"卡号：6225 8842 7834 3796 案2026":        "卡号：62** **** **** **96 案2026",
		"卡号6225884278343796、6225881379663916": "卡号62************96、62************16",
		"card-6225884278343796":               "card-62************96",
		"A-17 tel 13800138000":                "A-17 tel 13*******00",
		"ID 11010519491231002X":               "ID 11**************2X",
		"13800138000":                         "13*******00",
		"手机13800138000 案号13900139000":         "手机13*******00 案号13900139000",
		"case id 13800138000":                 "",
		"2026/13800138000":                    "",
		"202601010001/1234567":                "",
		"订单6225884278343796":                  "",
	} {
		if want == "" {
			want = text
		}
		if got := Reference(text); got != want || Reference(got) != got {
			t.Errorf("%q is masked as %q, then as %q; want %q", text, got, Reference(got), want)
		}
	}
}
