package bilingual

import (
	"errors"
	"fmt"
	"io"
	"testing"
)

type state string

func (s state) Chinese() string { return map[state]string{"released": "已解除"}[s] }

var errSentinel = Errorf("未找到该记录", "id: there is none")

func TestErrorHasBothLanguages(t *testing.T) {
	for _, c := range []struct {
		err              error
		english, chinese string
	}{
		{errSentinel, "id: there is none", "未找到该记录"},
		{Errorf("共 %d 字节，最多 %d 字节", "has %d bytes; at most %d are allowed", 7, 5), "has 7 bytes; at most 5 are allowed", "共 7 字节，最多 5 字节"},
		{Errorf("过长", "has %d bytes", 7), "has 7 bytes", "过长"},
		{Errorf("超过 100%%：%d", "has %d%% of %s", 7, "x"), "has 7% of x", "超过 100%：7"},
		{Errorf("已于 %[2]s 办结（%[1]s）", "is %s since %s, says %s", state("released"), "10:00", "Li"), "is released since 10:00, says Li", "已于 10:00 办结（已解除）"},
		{Errorf("状态：%s", "is %s", state("new")), "is new", "状态：new"},
		{fmt.Errorf("line 3: %w", errSentinel), "line 3: id: there is none", "未找到该记录"},
		{Errorf("第 %d 行：%v", "line %d: %w", 3, errSentinel), "line 3: id: there is none", "第 3 行：未找到该记录"},
		{Errorf("无法读取：%v", "cannot be read: %w", io.ErrUnexpectedEOF), "cannot be read: unexpected EOF", "无法读取：unexpected EOF"},
		{errors.Join(errSentinel, io.EOF, fmt.Errorf("again: %w", errSentinel), Errorf("过长", "is too long")),
			"id: there is none\nEOF\nagain: id: there is none\nis too long", "未找到该记录；过长"},
		{fmt.Errorf("%w: %w", io.EOF, errSentinel), "EOF: id: there is none", "未找到该记录"},
		{io.EOF, "EOF", ""},
	} {
		if c.err.Error() != c.english || Chinese(c.err) != c.chinese {
			t.Errorf("got %q and %q, want %q and %q", c.err, Chinese(c.err), c.english, c.chinese)
		}
	}
	if Chinese(nil) != "" {
		t.Error("nil has a Chinese text")
	}
}

func TestWrappedErrorIsFound(t *testing.T) {
	outer := Errorf("无法保存：%v", "save: %w", Errorf("第 %d 行：%v", "line %d: %w", 3, errors.Join(errSentinel, io.EOF)))
	if !errors.Is(outer, errSentinel) || !errors.Is(outer, io.EOF) || errors.Is(outer, io.ErrNoProgress) {
		t.Error("errors.Is does not find the wrapped errors")
	}
	if found, isFound := errors.AsType[*bilingual](fmt.Errorf("x: %w", errSentinel)); !isFound || found != errSentinel {
		t.Error("errors.As does not find the wrapped error")
	}
}
