package status

import (
	"io"
	"math"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
)

// recordingJSON is an apiv1.Recording in days.
type recordingJSON struct {
	Days         float64 `json:"days,omitempty"` // left out while the node gets no checks
	WantedDays   float64 `json:"wanted_days"`
	Unrecorded   uint64  `json:"unrecorded"`
	NeededBytes  int64   `json:"needed_bytes,omitempty"`
	DiskTooSmall bool    `json:"disk_too_small,omitempty"`
}

const dayMillis = float64(24 * time.Hour / time.Millisecond)

func newRecordingJSON(r *apiv1.Recording) *recordingJSON {
	if r == nil {
		return nil
	}
	return &recordingJSON{
		Days:         float64(r.HoldsMs) / dayMillis,
		WantedDays:   float64(r.WantedMs) / dayMillis,
		Unrecorded:   r.Unrecorded,
		NeededBytes:  r.NeededBytes,
		DiskTooSmall: r.DiskTooSmall,
	}
}

func (r *recordingJSON) print(w io.Writer, node string) {
	if r == nil {
		return
	}
	switch {
	case r.Days == 0:
	case r.Days >= r.WantedDays:
		cli.Printf(w, "%s: at the current rate, the disk holds %s of checks\n", node, daysText(r.Days))
	default:
		cli.Printf(w, "%s: at the current rate, the disk holds %s of checks instead of %s, which would need %s GB; %s\n",
			node, daysText(r.Days), daysText(r.WantedDays), cli.FormatCount(r.NeededBytes/1e9+1), r.remedy())
	}
	if r.Unrecorded > 0 {
		cli.Printf(w, "%s: checks not recorded since the node started, because the disk was slow or full: %s; they get no look-back alerts\n",
			node, cli.FormatCount(int64(r.Unrecorded)))
	}
}

func (r *recordingJSON) remedy() string {
	if r.DiskTooSmall {
		return cli.Tr("the disk is too small, so add space")
	}
	return cli.Tr("raise decisions.bytes or journal.bytes")
}

// daysText uses a smaller unit for less than two days.
func daysText(days float64) string {
	count := func(n float64) string { return cli.FormatCount(int64(math.Round(n))) }
	switch hours := 24 * days; {
	case days >= 2:
		return cli.Tr("%s days", count(days))
	case hours >= 2:
		return cli.Tr("%s hours", count(hours))
	case hours*60 >= 2:
		return cli.Tr("%s minutes", count(hours*60))
	default:
		return cli.Tr("%s seconds", count(hours*3600))
	}
}
