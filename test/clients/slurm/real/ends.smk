KINDS = ["succeed", "fail", "timeout", "cancel"]

rule all:
    input: expand("{kind}.done", kind=KINDS)

rule job:
    output: "{kind}.done"
    threads: 2
    resources: runtime=lambda wildcards: 1 if wildcards.kind == "timeout" else 10, mem_mb=300, slurm_account="lab"
    shell: "./job.sh {wildcards.kind} && touch {output}"
