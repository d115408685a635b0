package risk

import "time"

// ImportPause is the maximum gap between two commands of the same import. The ledger does not mark
// the end of an import, so a command after a longer gap counts as a new import. The limit is short
// so that an [Undo] of a bad import does not also revert the reporter's next import.
const ImportPause = 2 * time.Second
