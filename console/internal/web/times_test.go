package web

import (
	"testing"
	"time"
)

func TestTimesAreShownRelativeToNow(t *testing.T) {
	now := time.Date(2026, 12, 23, 9, 2, 0, 0, time.Local)
	english, chinese := Locale{}, Locale{Chinese: true}
	for _, tc := range []struct {
		at                       time.Time
		wantEnglish, wantChinese string
		wantLeft, wantDeadline   string
	}{
		{now.Add(-20 * time.Second), "just now", "刚刚", "overdue", "by 09:01"},
		{now.Add(-4 * time.Minute), "4 min ago", "4 分钟前", "overdue", "by 08:58"},
		{now.Add(-23*time.Hour - 50*time.Minute), "23 h ago", "23 小时前", "overdue", "by 22 Dec 09:12"},
		{now.Add(-26 * time.Hour), "yesterday, 07:02", "昨天 07:02", "1 day overdue", "by 22 Dec 07:02"},
		{now.AddDate(0, 0, -3), "20 Dec", "12 月 20 日", "3 days overdue", "by 20 Dec 09:02"},
		{now.AddDate(-1, 0, 0), "23 Dec 2025", "2025 年 12 月 23 日", "365 days overdue", "by 23 Dec 2025 09:02"},
		{now.Add(38 * time.Minute), "in 38 min", "38 分钟后", "38 min left", "by 09:40"},
		{now.Add(80 * time.Minute), "in 1 h", "1 小时后", "1 h 20 min left", "by 10:22"},
		{now.Add(47 * time.Hour), "in 47 h", "47 小时后", "47 h left", "by 25 Dec 08:02"},
		{now.AddDate(0, 0, 5), "in 5 days", "5 天后", "5 days left", "by 28 Dec 09:02"},
		{now.AddDate(0, 3, 0), "23 Mar 2027", "2027 年 3 月 23 日", "90 days left", "by 23 Mar 2027 09:02"},
	} {
		left, _ := english.formatTimeLeft(tc.at, now)
		if en, zh, deadline := english.FormatRelativeTime(tc.at, now), chinese.FormatRelativeTime(tc.at, now), english.formatDeadline(tc.at, now); en != tc.wantEnglish || zh != tc.wantChinese || left != tc.wantLeft || deadline != tc.wantDeadline {
			t.Errorf("%s: unexpected texts %q, %q, %q, %q", tc.at, en, zh, left, deadline)
		}
	}
}

func TestDeadlineUrgency(t *testing.T) {
	now := time.Now()
	for timeLeft, want := range map[time.Duration]string{-time.Second: "bad", 59 * time.Minute: "bad", 61 * time.Minute: "warn", 23 * time.Hour: "warn", 25 * time.Hour: ""} {
		if _, urgency := (Locale{}).formatTimeLeft(now.Add(timeLeft), now); urgency != want {
			t.Errorf("%s left: unexpected urgency %q", timeLeft, urgency)
		}
	}
}

func TestMoneyFormat(t *testing.T) {
	for _, tc := range []struct {
		chinese  bool
		minor    int64
		currency string
		want     string
	}{{false, 1_800_000, "CNY", "18,000.00 CNY"}, {true, 1_800_000, "CNY", "18,000.00 元"}, {true, 5_000, "JPY", "5,000 JPY"}} {
		if got := (Locale{tc.chinese}).FormatMoney(tc.minor, tc.currency); got != tc.want {
			t.Errorf("%+v: got %q", tc, got)
		}
	}
}
