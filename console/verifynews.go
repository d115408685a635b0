package console

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/risknet/risknet/audit"
	"github.com/risknet/risknet/internal/wallclock"
)

const (
	// entriesPerStep is the number of entries that are read at a time.
	entriesPerStep = bundleLeaves
	// maxNewestEntries is the number of entries after which reading stops, even if there are older
	// entries to read.
	maxNewestEntries = 4 * entriesPerStep
	// newestMaxAge is the time for which the page can show the entries that were read last, while
	// newer ones are being read.
	newestMaxAge = time.Minute
)

// newestEntries has the entries of the last 24 hours. If the auditor's last good verification was
// earlier, it has all entries since then.
type newestEntries struct {
	size     uint64        // size of the ledger
	verified uint64        // number of entries that were verified by then
	at       time.Time     // when the entries were read
	lines    []*audit.Line // the newest first
	cut      bool          // older entries were left out, because there are too many
	unread   bool          // some entries could not be read
	// earlier has older entries. Large reports are compared with them.
	earlier []*audit.Line
}

// ledgerSize returns the number of entries of the ledger.
func (h *auditHandlers) ledgerSize(ctx context.Context) (uint64, error) {
	ledger, err := h.openLedger()
	if err != nil {
		return 0, err
	}
	defer ledger.Close()
	checkpoint, err := ledger.Checkpoint(ctx)
	if err != nil {
		return 0, err
	}
	return checkpoint.Size, nil
}

// findNewest returns the newest entries of a ledger of the given size. Entries with many listings
// take long to read. If reading takes longer than startWait, findNewest returns the entries that
// were read last, or nil if these are too old.
func (h *auditHandlers) findNewest(lastReport *verificationReport, size uint64) *newestEntries {
	verified, _ := lastReport.previousSession(wallclock.Now())
	verified = min(verified, size)
	isUsable := func(n *newestEntries) bool {
		return n != nil && n.verified == verified && time.Since(n.at) < newestMaxAge
	}
	newest := h.newest.value()
	if !isUsable(newest) || newest.size != size {
		newest, _ = h.newest.refresh(0, h.tasks.running.Go, func() (*newestEntries, error) {
			ctx, stop := context.WithTimeout(h.tasks.context, requestTimeout)
			defer stop()
			return h.readNewest(ctx, verified), nil
		})(startWait)
	}
	if !isUsable(newest) {
		return nil
	}
	return newest
}

// readNewest reads the newest entries of the ledger. Verified is the number of entries that were
// verified before.
func (h *auditHandlers) readNewest(ctx context.Context, verified uint64) *newestEntries {
	newest := &newestEntries{verified: verified, at: time.Now(), unread: true}
	ledger, err := h.openLedger()
	if err != nil {
		return newest
	}
	defer ledger.Close()
	checkpoint, err := ledger.Checkpoint(ctx)
	if err != nil {
		return newest
	}
	newest.size, newest.unread = checkpoint.Size, false
	since, rest := newest.at.Add(-24*time.Hour), audit.Span{Until: checkpoint.Size}
	for rest.Until > 0 {
		if newest.cut = len(newest.lines) >= maxNewestEntries; newest.cut {
			break
		}
		lines, older, err := ledger.Back(ctx, checkpoint, rest, audit.Filter{}, entriesPerStep, entriesPerStep)
		if err != nil { // the page still shows its other parts
			newest.unread = true
			break
		}
		// Stop at the last verified entry, but read at least the last 24 hours. If nothing is
		// verified, 24 hours are enough.
		end := slices.IndexFunc(lines, func(line *audit.Line) bool {
			return (line.Leaf < verified || verified == 0) && line.At.Before(since)
		})
		rest = older
		if end >= 0 {
			newest.lines, newest.earlier = append(newest.lines, lines[:end]...), lines[end:]
			break
		}
		newest.lines = append(newest.lines, lines...)
	}
	newest.readEarlier(ctx, ledger, checkpoint, rest)
	return newest
}

// verificationTask returns the auditor's task. It returns nil if the whole ledger and the copies of
// all nodes are verified. It also returns nil if the last verification has found problems, because
// the page begins with these problems.
func (v *visit) verificationTask(lastReport *verificationReport, size uint64) *todo {
	task := &todo{Kind: v.either("Ledger", "账本"), Due: v.either("no deadline", "无期限"), Do: v.either("Verify", "核验")}
	if lastReport == nil {
		task.Text = v.withCount(phrase{"Verify the ledger for the first time: %d entries", "首次核验账本：共 %d 条记录"}, int(size))
		return task
	}
	newer, missing := lastReport.countUnverified(size), lastReport.Missing()
	switch {
	case !lastReport.Passed || !lastReport.isGood():
		return nil
	case newer > 0:
		task.Text = v.withCount(phrase{"Verify %d new entries of the ledger", "核验账本新增的 %d 条记录"}, int(newer))
	case len(missing) > 0:
		task.Kind, task.Text = v.either("Node", "节点"), fmt.Sprintf(v.either("Verify %s again: its copy could not be read", "重新核验 %s：上次未能读取其副本"), v.nodesText(missing[:1]))
		if len(missing) > 1 {
			task.Text = v.withCount(phrase{"Verify %d nodes again: their copies could not be read", "重新核验 %d 个节点：上次未能读取其副本"}, len(missing))
		}
	default:
		return nil
	}
	task.Details = []string{fmt.Sprintf(v.either("last verification: %s", "上次核验：%s"), v.relative(time.UnixMilli(lastReport.EndedMS), v.now()))}
	return task
}

// ledgerNews says whether the newest entries of the ledger are as usual. It returns nil if they
// could not be read.
func (v *visit) ledgerNews(lastReport *verificationReport, newest *newestEntries, reporterNames nameMap) *newsLine {
	if newest.unread {
		return nil
	}
	now := v.now()
	period := v.either("in the last 24 hours", "最近 24 小时")
	if newest.cut {
		from := newest.lines[len(newest.lines)-1].At
		period = fmt.Sprintf(v.either("since %s", "%s 以来"), v.formatDay(from, now)+" "+from.Format("15:04"))
	} else if _, endedMS := lastReport.previousSession(now); endedMS != 0 {
		ended := time.UnixMilli(endedMS)
		switch age := now.Sub(ended); {
		case age > 24*time.Hour:
			period = fmt.Sprintf(v.either("since the last verification (%s)", "上次核验（%s）以来"), v.relative(ended, now))
		case age >= auditSessionPeriod:
			period += fmt.Sprintf(v.either(", and so since the last verification (%s)", "（包括上次核验 %s 以来）"), v.relative(ended, now))
		}
	}
	news := &entryCounts{}
	for _, line := range newest.lines {
		news.add(line.Kind, line.Refusal != "")
	}
	usualParts := slices.Concat(v.ruleNews(news),
		v.countNews(news.institutions, phrase{"%d steps in admissions", "机构准入变更 %d 次"}, "ledger?kind=institutions"),
		v.countNews(news.other, phrase{"other entries: %d", "其他记录 %d 条"}, "ledger"))
	return v.newNewsLine(fmt.Sprintf(v.either("The ledger was as usual %s", "%s账本情况正常"), period),
		fmt.Sprintf(v.either("The ledger was not as usual %s", "%s账本有异常"), period), slices.Concat(v.largeReports(newest, reporterNames), v.unusualNews(news)), usualParts)
}
