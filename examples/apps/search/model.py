"""A pool of worker processes that turn texts into vectors. The node starts this file again for each
worker, with the files of the model."""

import asyncio
import sys

import numpy
import onnxruntime
import tokenizers
from huggingface_hub import hf_hub_download
from messages import Embed, Vector

import motet


class Model(motet.Actor):
    def __init__(self, tokenizer, weights):
        self.tokenizer = tokenizers.Tokenizer.from_file(tokenizer).compile()
        options = onnxruntime.SessionOptions()
        options.intra_op_num_threads = 1  # the pool uses the other processors
        options.enable_cpu_mem_arena = False  # it would keep the memory of the largest batch
        self.session = onnxruntime.InferenceSession(weights, options)

    @motet.handles(Embed, batch=16)
    def embed(self, context, jobs):
        texts = self.tokenizer.encode_batch(
            [job.text for job in jobs],
            padding=tokenizers.Padding(),
            truncation=tokenizers.Truncation(256),
        )
        ids, mask = (
            numpy.array([text.ids for text in texts]),
            numpy.array([text.attention_mask for text in texts]),
        )
        tokens = self.session.run(
            None,
            {"input_ids": ids, "attention_mask": mask, "token_type_ids": numpy.zeros_like(ids)},
        )[0]
        return [
            Vector((total / numpy.linalg.norm(total)).tolist())
            for total in (tokens * mask[:, :, None]).sum(axis=1)
        ]


async def run_worker(files):
    async with motet.System() as system:
        system.register_actor("search.Model", motet.Props(Model, *files))
        await system.run_until_terminated()


async def run_pool():
    files = [
        hf_hub_download("Xenova/all-MiniLM-L6-v2", name)
        for name in ("tokenizer.json", "onnx/model.onnx")
    ]
    async with motet.System() as system:
        worker = motet.worker_process(
            motet.Props.of_type("search.Model"), [sys.executable, __file__, *files]
        )
        await system.cluster.wait_up(300)
        await system.service("models").add(
            system.spawn(motet.pool(worker, motet.routing.Balancing(), 2), "models")
        )
        await system.run_until_terminated()


asyncio.run(run_worker(sys.argv[1:]) if sys.argv[1:] else run_pool())
