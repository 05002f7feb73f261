using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Words;

namespace Cluster.Silo.Data.Jobs;

/// <summary>Converts between job options and the common spec.</summary>
internal static class JobSpecs
{
    public static JobSpec Of(JobOptions options) => options switch
    {
        WordCountOptions words => new(options)
        {
            Kind = JobSpec.WordCountKind,
            Mapper = typeof(WordCountMapper).FullName!,
            Reducer = typeof(WordCountReducer).FullName!,
            Settings = WordCountSettings.Of(words),
        },
        MapReduceOptions own => new(options)
        {
            Kind = own.Mapper,
            Mapper = own.Mapper,
            Reducer = own.Reducer,
            Assembly = own.Assembly,
            Settings = own.Settings,
        },
        PipelineOptions pipeline => new(options) { Kind = PipelineOptions.Kind, Pipeline = pipeline.Plan, Assembly = pipeline.Assembly },
        _ => throw new ArgumentException($"{options.GetType()} is not a kind of job.", nameof(options)),
    };

    /// <summary>Reconstructs the options from a spec.</summary>
    public static JobOptions OptionsOf(JobSpec spec) => OwnOptionsOf(spec) with
    {
        Output = spec.Output,
        Format = spec.Format,
        Top = spec.Top,
        SplitBytes = spec.SplitBytes,
        Partitions = spec.Partitions,
        Encoding = spec.Encoding,
    };

    private static JobOptions OwnOptionsOf(JobSpec spec) => spec switch
    {
        { Pipeline: { } plan } => new PipelineOptions { Paths = spec.Paths, Plan = plan, Assembly = spec.Assembly },
        { Kind: JobSpec.WordCountKind, Assembly: null } when spec.Mapper == typeof(WordCountMapper).FullName => new WordCountOptions
        {
            Paths = spec.Paths,
            Words = WordCountSettings.Words(spec.Settings),
            FoldCase = WordCountSettings.FoldCase(spec.Settings),
            StopWords = WordCountSettings.StopWords(spec.Settings),
        },
        _ => new MapReduceOptions
        {
            Paths = spec.Paths,
            Mapper = spec.Mapper,
            Reducer = spec.Reducer,
            Assembly = spec.Assembly,
            Settings = spec.Settings,
        },
    };
}
