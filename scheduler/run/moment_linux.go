package run

func currentMoment() Moment { return Moment{Boot: bootID(), At: sinceBoot()} }
