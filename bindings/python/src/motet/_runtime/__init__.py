"""What runs the actors of one system: the handles of the engine, the event loop, the codec and the log."""
