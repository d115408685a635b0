// Package blame decides what an institution reports about the payee of a fraud. Either the payee is to
// blame, or the payers' cards and accounts were stolen elsewhere. The decision uses only the institution's own
// payments.
//
// The reporting thresholds use the share of victims, plus a margin. At a small institution, 10% of a payee's
// payers can be victims by chance, and without the margin such reports would corroborate each other. A
// minimum of three victims, a confidence bound or a base-rate test would each stop fewer scams. Blaming the
// card when the amount is unusual brings almost no improvement.
//
// The automatic run (client/frauds) has its own list, so it cannot overwrite an analyst's report. Unless
// witnesses outnumber the victims, it downgrades a report only after a fraud finding is withdrawn, and only
// if the remaining evidence is below the threshold both today and on the report's date. Otherwise a report
// would be downgraded merely because the payee is no longer new.
//
// Only its reporter weakens a tier 2 report, because the number of victims never leaves the institution. Runs
// gather witnesses for three more accusers than a payee has, so one report attracts enough to outnumber four
// victims. A report with more victims is never weakened. Otherwise a further accusation could attract the
// witnesses that release the payee.
package blame
