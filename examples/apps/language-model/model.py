"""A node that answers with a language model. The variable MODEL names the model."""

import asyncio
import os
from collections.abc import Iterator

import torch
from transformers import AutoModelForCausalLM, AutoTokenizer

import motet


class Model(motet.Tasks, name="models"):
    @motet.blocking
    def generate(self, lines: list[dict[str, str]]) -> Iterator[str]:
        chat = [{"role": "system", "content": "Be brief."}, *lines]
        prompt = tokenizer.apply_chat_template(chat, add_generation_prompt=True)["input_ids"]
        ids, cache, answer, sent = prompt[-512:], None, [], 0  # more would delay the first word
        while len(answer) < int(os.getenv("TOKENS", "100")):
            output = model(torch.tensor([ids]), cache=cache, logits_to_keep=1)
            ids, cache = [int(output.logits.argmax())], output.cache
            if ids == [tokenizer.eos_token_id]:
                return
            answer += ids
            text = tokenizer.decode(answer)
            if not text.endswith("\N{REPLACEMENT CHARACTER}"):  # else the character is incomplete
                yield text[sent:]
                sent = len(text)


name = os.getenv("MODEL", "HuggingFaceTB/SmolLM2-135M-Instruct")
model = AutoModelForCausalLM.from_pretrained(name, dtype=torch.float32).requires_grad_(False)
tokenizer = AutoTokenizer.from_pretrained(name)
torch.set_num_threads(1)  # start one process for each processor
with motet.System() as system:
    system.serve(Model, limit=1, rate=10)  # the rate is that of all processes together
    asyncio.run(system.run_until_terminated())
