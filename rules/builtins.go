package rules

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math/bits"
	"strings"
	"time"

	"github.com/risknet/risknet/risk"
)

// A built-in fact, such as payer.count_1h, reads a counter that no set has to declare. The node treats it like any other.

// WindowMillis follows [WindowNames].
var WindowMillis = [Windows]int64{60_000, 600_000, hourMillis, dayMillis, 7 * dayMillis, 30 * dayMillis}

// SignDays is the number of UTC days, including today, in which signs of a stolen card count.
const SignDays = 7

// builtInCounter returns the counter of a built-in fact, in a set whose days begin at an offset.
func (f *fact) builtInCounter(offset time.Duration) *Counter {
	c := &Counter{Name: f.name, IsBuiltIn: true}
	if bit := bits.TrailingZeros32(uint32(f.subjectSet)); bit > kindBitOffset {
		c.By.Kind = risk.Kind(bit - kindBitOffset)
	} else {
		c.By.Role = risk.Role(bit - roleBitOffset)
	}
	switch {
	case f.windows != 0:
		c.WindowIndex = bits.TrailingZeros8(f.windows)
		c.Only, c.Window.Millis, c.HasDistinct = f.setback.Only(), WindowMillis[c.WindowIndex], strings.Contains(f.name, ".parties_")
	case f.isAboutToday:
		c.Only, c.Window = Paid, Window{Millis: dayMillis, Calendar: "day", OffsetMillis: offset.Milliseconds()}
	case f.isAboutStolenCard:
		c.Only, c.Window.Millis = Suspicious, SignDays*dayMillis
	default:
		c.Only, c.Window.Millis = Usual, risk.RetentionMillis
	}
	c.ID = counterID(fmt.Sprintf("built-in %s %d %t %d %d", c.By, c.Only, c.HasDistinct, c.Window.Millis, c.Window.OffsetMillis))
	return c
}

func counterID(identity string) uint64 {
	hash := sha256.Sum256([]byte(identity))
	return max(1, binary.BigEndian.Uint64(hash[:])>>16)
}
