package main

const exitCodeHelp = "set the exit status according to the advice: 0 allow or observe, 10 step_up, 11 limit, 12 delay_settlement, 13 hold_funds, 14 deny; with a file, the strictest advice of all rows is used"
