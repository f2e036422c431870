restoreMode: true
