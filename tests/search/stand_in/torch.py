"""What examples/apps/language-model needs of PyTorch, for the stand-in in transformers.py."""

float32 = "float32"
tensor = list


def set_num_threads(count):
    pass
