package main

import (
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
)

// noteSuspended warns if the import contains listings that the hub (the network's administrator)
// has suspended. Importing them again does not reactivate them.
func noteSuspended(cmd *cobra.Command, result client.ImportResult) {
	if result.Suspended == 0 {
		return
	}
	if result.LacksUndo {
		note(cmd, inLocale("%s stay suspended by the hub. If this list is correct, ask the hub to resume them", "%s 条名单记录已被清算机构暂停，本次导入不会使其恢复生效；如本名单无误，请联系清算机构恢复"),
			inLocale(countText(result.Suspended, "listing"), formatCount(result.Suspended)))
		return
	}
	note(cmd, inLocale("%s stay suspended by the hub. If this list is correct, ask the hub to resume them. Alternatively, undo the earlier import with \"risknet list undo\" and repeat this import",
		"%s 条名单记录已被清算机构暂停，本次导入不会使其恢复生效；如本名单无误，请先用 risknet list undo 撤回之前的导入，再重新导入，或联系清算机构恢复"), inLocale(countText(result.Suspended, "listing"), formatCount(result.Suspended)))
}
