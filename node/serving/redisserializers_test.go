package serving

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/risknet/risknet/risk"
)

const listedUUID = "3f2b8c1e-5d4a-4e6f-9a7b-0c1d2e3f4a5b"

func TestSerializedValueIsRefusedWithTheCodecToSet(t *testing.T) {
	f := newFixture(t)
	for _, device := range []string{"dev-1", listedUUID, "13800138000"} {
		f.addListing(f.Members[0], 1, risk.KindDevice, device)
	}
	server := f.redis()
	for value, want := range map[string]string{
		"\xac\xed\x00\x05t\x00\x05dev-1": "Java serialization; set StringCodec in Redisson, or StringRedisSerializer",
		"\x03dev-\xb1":                   "Kryo; set StringCodec",
		"\x09\xa0\x94\xeb\xe8\x66":       "Kryo; set StringCodec",
		"\x09\xe4\xb8\x80\x66":           "Kryo; set StringCodec", // a Long that is also a tab and valid text
		":)\n\x01Ddev-1":                 "Smile; set StringCodec",
		"0$" + listedUUID:                "Hessian; set StringCodec",
		"13800138000L":                   "Fastjson; set StringCodec",
		`s:5:"dev-1";`:                   "PHP's serialize; set Redis::OPT_SERIALIZER",
		`i:13800138000;`:                 "PHP's serialize; set Redis::OPT_SERIALIZER",
		"\x00\x00\x00\x02\x11\x05dev-1":  "igbinary; set Redis::OPT_SERIALIZER",
		`["java.lang.Long",13800138000]`: "JSON; send plain text: set StringCodec",
		`{"id":"dev-1"}`:                 "JSON; ",
		`"\u8bbe\u5907"`:                 "JSON; ",
		"<string>dev-1</string>":         "XML; ",
		"edev-1":                         "CBOR; ",
		"x$" + listedUUID:                "CBOR; ",
		"H" + listedUUID:                 "Avro; ",
		"\xa5dev-1":                      "MessagePack; ",
		"\n$" + listedUUID:               "Protocol Buffers; ",
		"\x04>\x05dev-1":                 "a binary serializer", // JBoss Marshalling
		"(\xb5/\xfd \x05)\x00\x00dev-1":  "a binary serializer or a compressor",
	} {
		server.requireError(t, "BADVALUE bad_field: device: looks like the output of "+want, "SISMEMBER", "risk:device", value)
		server.requireError(t, "BADVALUE value 2: bad_field: device: looks like the output of "+want, "SMISMEMBER", "risk:device", "dev-1", value)
	}
	server.requireError(t, "BADVALUE bad_field: phone: looks like the output of CBOR", "SISMEMBER", "risk:phone", "k13900139000")
	server.requireError(t, "BADVALUE argument 1: looks like the output of Kryo", "RISK.CHECK", "\x03payee.device=dev-\xb1")
	got := server.sendCommands(t, encodeCommand("SISMEMBER", "\xac\xed\x00\x05t\x00\x0brisk:device", "dev-1"))
	if !strings.HasPrefix(got, "-BADCOMMAND key: ") || !strings.Contains(got, "StringRedisSerializer for keys and values") {
		t.Errorf("a serialized key: got %q", got)
	}
}

// textSerializers write a text of fewer than 256 bytes in the formats whose output can be valid text.
var textSerializers = map[string]func(string) string{
	"PHP":  func(s string) string { return fmt.Sprintf(`s:%d:"%s";`, len(s), s) },
	"Avro": func(s string) string { return string(binary.AppendVarint(nil, int64(len(s)))) + s },
	"Protocol Buffers": func(s string) string {
		return string(binary.AppendUvarint([]byte{0x0a}, uint64(len(s)))) + s
	},
	"JSON": func(s string) string {
		text, _ := json.Marshal(s)
		return string(text)
	},
	"CBOR":        func(s string) string { return lengthHeader(len(s), 24, 0x60, 0x78) + s },
	"MessagePack": func(s string) string { return lengthHeader(len(s), 32, 0xa0, 0xd9) + s },
	"Hessian":     func(s string) string { return lengthHeader(utf8.RuneCountInString(s), 32, 0x00, 0x30) + s },
}

// lengthHeader returns one byte for a length below limit, and otherwise a tag and the length.
func lengthHeader(length, limit int, shortTag, longTag byte) string {
	if length < limit {
		return string([]byte{shortTag + byte(length)})
	}
	return string([]byte{longTag, byte(length)})
}

// Whether a header is printable depends on the length of the value, so the test tries each length.
func TestSerializedListedValueIsNeverUnlisted(t *testing.T) {
	f := newFixture(t)
	server := f.redis()
	for kind, start := range map[risk.Kind]string{risk.KindDevice: "z", risk.KindMiniProgram: "店&", risk.KindMerchant: "0102/7", risk.KindPerson: "name/张三"} {
		for length := len(start) + 1; length < 200; length++ {
			if length > 70 && length%32 != 0 {
				continue
			}
			value := start + strings.Repeat("kq", length)[:length-len(start)]
			f.addListing(f.Members[length%2], 1, kind, value)
			for name, serialize := range textSerializers {
				got := server.sendCommands(t, encodeCommand("SISMEMBER", "risk:"+kind.String(), serialize(value)))
				if got != ":1\r\n" && !strings.HasPrefix(got, "-BADVALUE ") {
					t.Errorf("%s %s in %s: got %q", kind, value, name, got)
				}
			}
			if got := server.sendCommands(t, encodeCommand("RISK.CHECK", textSerializers["CBOR"]("payee."+kind.String()+"="+value))); !strings.HasPrefix(got, "-BADVALUE ") {
				t.Errorf("RISK.CHECK of %s %s in CBOR: got %q", kind, value, got)
			}
		}
	}
}

func TestPlainValueThatResemblesASerializedOneIsAnswered(t *testing.T) {
	f := newFixture(t)
	f.addListing(f.Members[0], 1, risk.KindDevice, "edev-1")
	f.addListing(f.Members[0], 1, risk.KindDevice, "dev-1")
	server := f.redis()
	for value, want := range map[string]string{"edev-1": ":1", "edev-2": ":0", "\tdev-1": ":1", "\tdev-2": ":0", `"dev-1"`: ":1", `"dev-2"`: ":0",
		"4711L": ":0", "a:b:c": ":0", "设备一": ":0", "H" + listedUUID: ":0"} {
		if got := server.sendCommands(t, encodeCommand("SISMEMBER", "risk:device", value)); got != want+"\r\n" {
			t.Errorf("%q: got %q, want %s", value, got, want)
		}
	}
}

func TestLookingForASerializerDoesNotAllocate(t *testing.T) {
	f := newFixture(t)
	if err := f.checker.Rebuild(t.Context()); err != nil { // without the filter, each lookup reads the store
		t.Fatal(err)
	}
	server, scratch := f.redis(), &checkScratch{}
	for _, value := range []string{"13800138000", "dev-2", "edev-2", "s:1", "设备一", "4711L"} {
		lookup := memberLookup{kind: risk.KindDevice, value: []byte(value)}
		if n := testing.AllocsPerRun(100, func() { server.refuseSerialized(scratch, &lookup) }); n != 0 || lookup.err != nil {
			t.Errorf("%s: %v allocations, %v", value, n, lookup.err)
		}
	}
}
