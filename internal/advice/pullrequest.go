package advice

// ToReplace introduces the command that ends the remedy of a refused replacement. The report on a pull request
// leaves out both if it advises the manual workflow, because the command would deploy the unmerged branch.
const ToReplace = ". To replace it, run "

// UpdateBranch is the remedy for a plan that lacks a deployed commit.
const UpdateBranch = "update the branch, because this change may only undo a commit that the run lacks"
