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
        WordCountOptions words => new JobSpec
        {
            Kind = JobSpec.WordCountKind,
            Paths = words.Paths,
            Output = words.Output,
            Format = words.Format,
            Top = words.Top,
            SplitBytes = words.SplitBytes,
            Partitions = words.Partitions,
            Encoding = words.Encoding,
            Mapper = typeof(WordCountMapper).FullName!,
            Reducer = typeof(WordCountReducer).FullName!,
            Settings = WordCountSettings.Of(words),
        },
        MapReduceOptions own => new JobSpec
        {
            Kind = own.Settings.ContainsKey(PipelinePlan.Setting) ? PipelinePlan.Name : own.Mapper,
            Paths = own.Paths,
            Output = own.Output,
            Format = own.Format,
            Top = own.Top,
            SplitBytes = own.SplitBytes,
            Partitions = own.Partitions,
            Encoding = own.Encoding,
            Mapper = own.Mapper,
            Reducer = own.Reducer,
            Assembly = own.Assembly,
            Settings = own.Settings,
        },
        _ => throw new ArgumentException($"{options.GetType()} is not a kind of job.", nameof(options)),
    };

    /// <summary>Reconstructs the options from a spec.</summary>
    public static JobOptions OptionsOf(JobSpec spec) =>
        spec is { Kind: JobSpec.WordCountKind, Assembly: null } && spec.Mapper == typeof(WordCountMapper).FullName
            ? new WordCountOptions
            {
                Paths = spec.Paths,
                Output = spec.Output,
                Format = spec.Format,
                Top = spec.Top,
                SplitBytes = spec.SplitBytes,
                Partitions = spec.Partitions,
                Encoding = spec.Encoding,
                Words = WordCountSettings.Words(spec.Settings),
                FoldCase = WordCountSettings.FoldCase(spec.Settings),
                StopWords = WordCountSettings.StopWords(spec.Settings),
            }
            : new MapReduceOptions
            {
                Paths = spec.Paths,
                Output = spec.Output,
                Format = spec.Format,
                Top = spec.Top,
                SplitBytes = spec.SplitBytes,
                Partitions = spec.Partitions,
                Encoding = spec.Encoding,
                Mapper = spec.Mapper,
                Reducer = spec.Reducer,
                Assembly = spec.Assembly,
                Settings = spec.Settings,
            };
}
