rule all:
    input: "1.second", "2.second"

rule first:
    output: "{n}.first"
    threads: 2
    resources: runtime=10, mem_mb=300, slurm_account="lab"
    shell: "echo {output} >> runs; until [ -e restored ]; do sleep 0.2; done; touch {output}"

rule second:
    input: "{n}.first"
    output: "{n}.second"
    threads: 2
    resources: runtime=10, mem_mb=300, slurm_account="lab"
    shell: "echo {output} >> runs; touch {output}"
