package listfile

import "github.com/risknet/risknet/risk"

// This file keeps the names of earlier releases working.

// Deprecated: Use [IsWithinOneTypo].
func Misspelt(a, b string) bool { return IsWithinOneTypo(a, b) }

// Deprecated: Use [NormaliseTitle].
func PlainTitle(title string) string { return NormaliseTitle(title) }

// Deprecated: Use [RowReader.Peek].
func (r *RowReader) Ahead() (rows []Row) { return r.Peek() }

// Deprecated: Use [RowReader.HasDelistingDates].
func (r *RowReader) Delists() bool { return r.HasDelistingDates() }

// Deprecated: Use [RowReader.DescribeLayout].
func (r *RowReader) Form() string { return r.DescribeLayout() }

// Deprecated: Use [RowReader.SkippedByReason].
func (r *RowReader) LeftOut() map[string]int { return r.SkippedByReason() }

// Deprecated: Use [RowReader.CreatedAt].
func (r *RowReader) Made() string { return r.CreatedAt() }

// Deprecated: Use [RowReader.MissingFile].
func (r *RowReader) Missing() string { return r.MissingFile() }

// Deprecated: Use [RowReader.IgnoresDuplicates].
func (r *RowReader) Once() bool { return r.IgnoresDuplicates() }

// Deprecated: Use [RowReader.IsPublishedList].
func (r *RowReader) Published() bool { return r.IsPublishedList() }

// Deprecated: Use [RowReader.WeakAliasKinds].
func (r *RowReader) Watched() (kinds []risk.Kind) { return r.WeakAliasKinds() }
