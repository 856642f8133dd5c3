package advice

// UpdateBranch is the remedy for a plan that lacks a deployed commit.
const UpdateBranch = "update the branch, because this change may only undo a commit that the run lacks"
