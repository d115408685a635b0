package listfile

import (
	"strings"
	"testing"
)

// In the options below, Identity names the field for the identifiers of a list without columns.
func TestWhiteListIsRefused(t *testing.T) {
	longList := strings.Repeat("203.0.113.7\n", 100)
	for text, wantErr := range map[string]bool{
		"白名单商户\nip,note\n203.0.113.7,x\n": true, "ip,note\n203.0.113.7,x\n以下商户已解除：,\n203.0.113.8,x\n": true, "Whitelist\nip,note\n203.0.113.7,x\n": true,
		"黑名单\nip,note\n203.0.113.7,x\n": false, "黑白名单\nip,note\n203.0.113.7,x\n": false, "ip,note\n203.0.113.7,已解除\n": false, "黑名单（不含白名单商户）\nip,note\n203.0.113.7,x\n": false,
		"ip\n" + longList + "以下IP已解除\n203.0.113.8\n": true, "ip,note\n" + longList + "The following are no longer listed,\n203.0.113.8,\n": true,
		"domain\nexample.com\nwhitelist.example.org\n": false,
	} {
		for name, o := range map[string]RowOptions{"specified format": {}, "detected format": {Format: FormatValues, Guess: true, Identity: "value"}} {
			o.Fields = []string{"value", "ip", "domain", "note", "delisted"}
			expectRefusal(t, name, text, o, wantErr)
		}
	}
	for text, wantErr := range map[string]bool{
		longList: false, longList + "以下IP已解除\n203.0.113.8\n": true, longList + "# the following were delisted\n203.0.113.8\n": true, longList + "# 白名单：\n203.0.113.8\n": true,
		"# White list without expiry\n" + longList: true, "White list without expiry\n" + longList: true,
		longList + "# to be delisted write to us\n203.0.113.8\n": false, longList + "whitelist.example.org\n": false, longList + "whitelist@example.org\n": false,
	} {
		expectRefusal(t, "list without columns", text, RowOptions{Format: FormatValues, Fields: []string{"value", "delisted"}, Identity: "value"}, wantErr)
	}
	for text, wantErr := range map[string]bool{
		`{"ip":"203.0.113.7"}` + "\n" + `{"ip":"以下IP已解除"}` + "\n" + `{"ip":"203.0.113.8"}`:                                              true,
		`{"ip":"203.0.113.7"}` + "\n以下IP已解除\n" + `{"ip":"203.0.113.8"}`:                                                                 true,
		`{"ip":"203.0.113.7","note":"已解除"}` + "\n" + `{"ip":"203.0.113.8"}` + "\n" + `{"ip":null,"note":"已解除"}` + "\n" + `{"ip":"::9"}`: true,
		`{"ip":"203.0.113.7","note":"已解除"}` + "\n" + `{"ip":"203.0.113.8"}`:                                                             false,
	} {
		expectRefusal(t, "JSON lines", text, RowOptions{Format: FormatNDJSON, Fields: []string{"ip", "note", "delisted"}}, wantErr)
	}
}

// A word such as "without" makes a caption harmless only if it excludes the white list itself.
func TestExclusionInCaption(t *testing.T) {
	for caption, wantErr := range map[string]bool{
		"White list without expiry": true, "White list except test shops": true, "Whitelist exceptions": true, "Shops without expiry (white list)": true, "Shops without expiry - white list": true,
		"白名单（不含已过期商户）": true, "白名单（测试商户除外）": true, "白名单剔除过期商户": true, "注册商户白名单": true, "注：以下商户已解除": true,
		"Blacklist without the white list": false, "Blacklist (except: delisted shops)": false, "Blacklist without expiry": false,
		"黑名单（白名单商户除外）": false, "黑名单（已剔除白名单）": false, "黑名单（白名单已剔除）": false, "以下商户（不含已解除）": false, "注：白名单另行下发": false,
		"黑名单（不含测试商户，白名单商户）": false, "Blacklist (without expired; delisted shops)": false, "白名单除外的商户": false, "白名单已剔除的黑名单": false,
		"备注：以下为黑名单，白名单另行下发": false, "注（1）白名单另行下发": false, "说明事项：白名单另行下发": false,
		"不含过期商户的白名单": true, "注：以下商户经核实，已解除": true, "注：以下商户曾列入黑名单，现已解除": true,
	} {
		expectRefusal(t, "caption", caption+"\nip,note\n203.0.113.7,x\n", RowOptions{Fields: []string{"value", "ip", "note", "delisted"}}, wantErr)
	}
}

func TestDateInCaptionDoesNotHideItsWords(t *testing.T) {
	for caption, wantErr := range map[string]bool{
		"商户白名单 2026.12.30": true, "商户白名单2026.12.30": true, "2026.12.30商户白名单": true, "白名单（2026/12/30更新）": true, "Whitelist 2026/12/30": true,
		"Allow list 30.12.2026 08:00": true, "Whitelist v1.2": true, "白名单 2026.01.01-2026.12.30": true, "White-list 2026/12": true, "Do not block": true, "请勿拦截": true,
		"商户黑名单 2026.12.30": false, "黑名单 2026.12.30（不含白名单）": false, "Block list 2026/12/30": false,
	} {
		expectRefusal(t, "table", caption+"\nip,note\n203.0.113.7,x\n", RowOptions{Fields: []string{"value", "ip", "note", "delisted"}}, wantErr)
	}
	for line, wantErr := range map[string]bool{
		"白名单 2026.12.30": true, "# Whitelist 2026/12/30": true, "# Do not block": true,
		"whitelist.evil-shop.cn": false, "whitelist2026.12.example.cn": false, "2026.12.whitelist.cn": false, "device-white-list-7": false,
	} {
		expectRefusal(t, "plain list", line+"\nshop.example\n", RowOptions{Format: FormatValues, Fields: []string{"value", "delisted"}, Identity: "value"}, wantErr)
	}
}

func TestNameOfWhiteListIsRecognised(t *testing.T) {
	for path, want := range map[string]bool{
		"商户白名单.csv": true, "in/merchant_white_list_2026.12.30.xlsx": true, "allow-list.txt": true, "do-not-block.csv": true, "2026.12.30.Whitelist.csv": true,
		"黑名单.csv": false, "黑白名单.csv": false, "黑名单（不含白名单）.csv": false, "blacklist_without_whitelist.csv": false, "whitelist/fraud.csv": false, "": false,
		"delisted.csv": false,
	} {
		rows, err := NewRowReader(strings.NewReader("ip,delisted\n203.0.113.7,\n"), RowOptions{Format: FormatCSV, Fields: []string{"ip", "delisted"}})
		if err != nil {
			t.Fatal(err)
		}
		if got := rows.IsNamedAsWhiteList(path); got != want {
			t.Errorf("%s: got %v, want %v", path, got, want)
		}
	}
}

func FuzzQuickTestMissesNoWhiteList(f *testing.F) {
	for _, caption := range []string{
		"White list", "ALLOWLIST", "ｗｈｉｔｅｌｉｓｔ", "no longer listed", "deliſted", "The following are cleared", "白名单", "不再列入",
		"已解除", "被移出", "均移除", "已撤销", "已删除", "已失效", "豁免名单", "下列商户豁免", "Never blacklist", "请勿拦截",
	} {
		if !announcesWhiteList(normaliseRemark(caption)) {
			f.Errorf("%s announces no white list", caption)
		}
		f.Add(caption)
	}
	f.Fuzz(func(t *testing.T, line string) {
		if len(line) < 1024 && whiteListWords.MatchString(normaliseRemark(line)) && !mayBeWhiteList(line) {
			t.Errorf("%q is not looked at", line)
		}
	})
}

func TestUsualLinesNeedNoPattern(t *testing.T) {
	for _, line := range []string{"mail.example.com", "risknet-bench-listed-7", "name/北京某某贸易有限公司", `{"value":"li@example.org"}`} {
		if mayBeWhiteList(line) {
			t.Errorf("%s is passed to the patterns", line)
		}
	}
}

// expectRefusal reads a file once with ValidateRest and once row by row, and expects an error from
// both or from neither.
func expectRefusal(t *testing.T, name, text string, o RowOptions, wantErr bool) {
	t.Helper()
	if o.Format == "" {
		o.Format = FormatCSV
	}
	read := func(usesValidateRest bool) error {
		rows, err := NewRowReader(strings.NewReader(text), o)
		if err != nil {
			return err
		}
		if usesValidateRest {
			return rows.ValidateRest()
		}
		for err == nil {
			_, err = rows.Next()
		}
		if isEOF(err) {
			return nil
		}
		return err
	}
	if validateErr, readErr := read(true), read(false); (validateErr != nil) != wantErr || (readErr != nil) != wantErr {
		t.Errorf("%s: %.60q: got %v from ValidateRest and %v from Next", name, text, validateErr, readErr)
	}
}
