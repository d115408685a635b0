package main

import (
	"maps"

	"github.com/moov-io/iso8583"
	"github.com/moov-io/iso8583/encoding"
	"github.com/moov-io/iso8583/field"
	"github.com/moov-io/iso8583/prefix"
	"github.com/moov-io/iso8583/specs"
)

// spec is the message format: ISO 8583:1987 in ASCII. It differs from the library's default:
//
//   - A message has a secondary bitmap only if it uses data element 65 or higher.
//   - Names and private data may be in any encoding, such as GBK. Lengths count bytes.
//   - It has the data elements up to 128. A message with an undefined element cannot be read.
var spec = func() *iso8583.MessageSpec {
	fields := maps.Clone(specs.Spec87ASCII.Fields)
	fields[1] = field.NewBitmap(&field.Spec{Description: "Bitmap", Enc: encoding.BytesToASCIIHex, Pref: prefix.Hex.Fixed})
	define := func(first, last, length int, prefixer prefix.Prefixer) {
		for element := first; element <= last; element++ {
			fields[element] = field.NewString(&field.Spec{Length: length, Enc: encoding.Binary, Pref: prefixer})
		}
	}
	for _, group := range fixedElements {
		define(group.first, group.last, group.length, prefix.ASCII.Fixed)
	}
	define(44, 44, 99, prefix.ASCII.LL)
	define(46, 48, 999, prefix.ASCII.LLL)
	define(55, 63, 999, prefix.ASCII.LLL)
	define(99, 100, 11, prefix.ASCII.LL)
	define(101, 101, 17, prefix.ASCII.LL)
	define(102, 103, 28, prefix.ASCII.LL)
	define(104, 127, 999, prefix.ASCII.LLL)
	for _, element := range []int{96, 128} { // eight bytes in hexadecimal, like the MAC in data element 64
		fields[element] = field.NewString(fields[64].Spec())
	}
	return &iso8583.MessageSpec{Name: specs.Spec87ASCII.Name, Fields: fields}
}()

// fixedElements lists ranges of data elements that have a fixed length.
var fixedElements = []struct{ first, last, length int }{
	{43, 43, 40}, {66, 66, 1}, {67, 67, 2}, {68, 70, 3}, {71, 72, 4}, {73, 73, 6}, {74, 81, 10}, {82, 85, 12},
	{86, 89, 16}, {91, 91, 1}, {92, 92, 2}, {93, 93, 5}, {94, 94, 7}, {95, 95, 42}, {97, 97, 17}, {98, 98, 25},
}
