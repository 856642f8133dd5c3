package catalog

// FinalSnapshotProperty returns the property that names the snapshot which the type's delete takes, or "".
// Cloud Control gives a delete handler only the identifier, so the handler never sees it (cdkd issue 7515).
func FinalSnapshotProperty(typ string) string {
	switch typ {
	case "AWS::ElastiCache::ServerlessCache", "AWS::MemoryDB::Cluster", "AWS::RedshiftServerless::Namespace":
		return "FinalSnapshotName"
	}
	return ""
}
