package main

import (
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
)

// notePredictedShrinkage warns after a dry run that the real import would refuse to lift (end) the
// listings that are missing from the file. It does nothing if shrunk is nil.
func notePredictedShrinkage(cmd *cobra.Command, shrunk *client.ShrunkError) {
	switch {
	case shrunk == nil:
	case shrunk.Unnamed:
		note(cmd, inLocale("sync: the import would fail and keep the %s listings that are missing, because they may belong to a list without a name; give each list from a pipe its own name with --source",
			"正式导入将保留缺少的 %s 条名单记录并报错：它们可能属于另一份未命名的名单；请用 --source 为每份管道输入的名单单独命名"), formatCount(shrunk.Dropped))
	case shrunk.Other:
		note(cmd, inLocale("sync: the import would fail and keep the %s listings that are missing from the file, because the file seems to be another list with the same name; give each list its own name with --source",
			"正式导入将保留文件中没有的 %s 条名单记录并报错：该文件似乎是同名的另一份名单；请用 --source 为每份名单单独命名"), formatCount(shrunk.Dropped))
	default:
		note(cmd, inLocale("sync: the import lifts the missing listings only with --yes, and fails otherwise; the file lacks %s of %s current listings, so it may be cut off",
			"正式导入将不撤销文件中没有的名单记录并报错：文件缺少 %s 条（现有 %s 条），可能不完整；如文件完整请加 --yes"), formatCount(shrunk.Dropped), formatCount(shrunk.Stood))
	}
}
