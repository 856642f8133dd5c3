package catalog

func init() {
	register(entries{
		"AWS::FSx::FileSystem": {
			RestoredFrom: []string{"BackupId"},
			Data:         Durable,

			Storage: []string{"StorageCapacity"},
		},
		"AWS::FSx::StorageVirtualMachine": {
			MayLackHandlers: true,
		},
		"AWS::FSx::Volume": {
			RestoredFrom:    []string{"BackupId"},
			MayLackHandlers: true,
			Data:            Durable,
		},
	})
}
