package chaos

// This file keeps the names of earlier releases working.

// Deprecated: Use [AnswersShowAge].
const Honest = AnswersShowAge
