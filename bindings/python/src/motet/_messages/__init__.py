"""The classes of messages, and the conversion of their values. None of this needs a running system."""
