package usual

// SaveDemoCounts counts the latest checks for the hour that the node's clock shows, without waiting for Run.
func (k *Keeper) SaveDemoCounts() error {
	if err := k.Flush(); err != nil {
		return err
	}
	return k.mergeHoursIntoDays()
}
