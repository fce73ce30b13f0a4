process job {
    tag "$kind"
    time { kind == 'timeout' ? '1m' : '10m' }
    cpus 2
    memory '300 MB'
    errorStrategy 'ignore'
    input: val kind
    script: "$launchDir/job.sh $kind"
}

workflow { job(Channel.of('succeed', 'fail', 'timeout', 'cancel')) }
