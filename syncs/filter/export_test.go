package filter

// The fuzz target is an external test, because it needs the check of paths in package plan.

const Filler = filler

var CheckConsistent = checkConsistent
