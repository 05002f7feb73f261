using Cluster.Data.Pipelines;
using Cluster.Shared;

namespace Cluster.Data;

/// <summary>Validates a job's options before they are sent.</summary>
internal static class JobOptionsValidation
{
    private const int MaxIdLength = 64;
    private const int MaxEntries = 10_000;
    private const long SmallestSplit = 64L << 10;
    private const long LargestSplit = 1L << 30;
    private const int MaxPartitions = 1024;

    /// <exception cref="ArgumentException">The message names the option and its valid values.</exception>
    public static void ThrowIfInvalid(string jobId, JobOptions options)
    {
        ArgumentException.ThrowIfNullOrEmpty(jobId);
        ArgumentNullException.ThrowIfNull(options);
        Check(
            jobId.Length <= MaxIdLength && jobId.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'),
            nameof(jobId),
            $"The job's identity '{jobId}' must be 1 to {MaxIdLength} letters, digits, '-', '_' or '.'.");
        ThrowIfInvalid(options);
    }

    /// <inheritdoc cref="ThrowIfInvalid(string, JobOptions)"/>
    public static void ThrowIfInvalid(JobOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        Check(options.Paths is { Count: > 0 }, nameof(options.Paths), "At least one path must be given.");
        var isPipeline = options is PipelineOptions;
        foreach (var path in options.Paths.Where(path => !(isPipeline && path.AsSpan().StartsWith(SourceSettings.TablePrefix))))
            CheckPath(path, nameof(options.Paths));

        if (options.Output is { } output)
        {
            Check(
                IsAbsolute(output) && Path.GetFileName(output).Length > 0, nameof(options.Output),
                    $"The output '{output}' must be the absolute path of a file.");
        }

        Check(Enum.IsDefined(options.Format), nameof(options.Format),
            $"The format must be {string.Join(" or ", Enum.GetNames<OutputFormat>())}.");
        Check(options.Top is >= 0 and <= MaxEntries, nameof(options.Top), $"Top is {options.Top}; it must be 0 to {MaxEntries:N0}.");
        Check(
            options.SplitBytes is >= SmallestSplit and <= LargestSplit,
            nameof(options.SplitBytes),
            $"SplitBytes is {options.SplitBytes:N0}; it must be {SmallestSplit:N0} (64 KiB) to {LargestSplit:N0} (1 GiB).");
        Check(
            options.Partitions is null or (>= 1 and <= MaxPartitions),
            nameof(options.Partitions),
            $"Partitions is {options.Partitions}; it must be 1 to {MaxPartitions:N0}, or null for two per silo.");
        CheckEncoding(options.Encoding, nameof(options.Encoding));
        switch (options)
        {
            case WordCountOptions words:
                CheckWords(words);
                break;
            case MapReduceOptions own:
                Check(!string.IsNullOrWhiteSpace(own.Mapper), nameof(own.Mapper), "Mapper must be the full name of a class.");
                Check(!string.IsNullOrWhiteSpace(own.Reducer), nameof(own.Reducer), "Reducer must be the full name of a class.");
                Check(own.Settings is not null, nameof(own.Settings), "Settings must not be null; leave them out for none.");
                break;
            case not PipelineOptions:
                throw new ArgumentException(
                    $"{options.GetType()} is not a kind of job; use {nameof(WordCountOptions)} or {nameof(MapReduceOptions)}.",
                    nameof(options));
        }
    }

    /// <summary>Validates a pipeline's source by the same rules.</summary>
    /// <inheritdoc cref="ThrowIfInvalid(string, JobOptions)" path="/exception"/>
    public static void ThrowIfInvalid(string path, string? encoding)
    {
        CheckPath(path, nameof(path));
        CheckEncoding(encoding, nameof(encoding));
    }

    /// <summary>
    /// Copies the options' collections into types that every silo can deserialize. A collection expression can create a compiler-generated
    /// type that exists only in the caller's assembly.
    /// </summary>
    public static JobOptions Portable(JobOptions options) => options switch
    {
        WordCountOptions words => words with { Paths = words.Paths.ToArray(), StopWords = words.StopWords.ToArray() },
        MapReduceOptions own => own with
        {
            Paths = own.Paths.ToArray(),
            Settings = own.Settings.ToDictionary(StringComparer.Ordinal),
        },
        _ => options with { Paths = options.Paths.ToArray() },
    };

    private static void CheckPath(string? path, string option) =>
        Check(IsAbsolute(path), option, $"The path '{path}' must be absolute, since silos have their own working directories.");

    private static void CheckEncoding(string? encoding, string option)
    {
        if (encoding is not null)
            Check(TextEncodings.Find(encoding, out _) is not null, option, TextEncodings.Unknown(encoding));
    }

    private static void CheckWords(WordCountOptions words)
    {
        Check(
            Enum.IsDefined(words.Words), nameof(words.Words),
                $"Words must be one of {string.Join(", ", Enum.GetNames<WordDefinition>())}.");
        Check(words.StopWords is not null, nameof(words.StopWords), "StopWords must not be null; leave it out for none.");
        foreach (var word in words.StopWords!)
        {
            Check(
                !string.IsNullOrEmpty(word) && !word.Contains('\n', StringComparison.Ordinal),
                nameof(words.StopWords),
                $"The stop word '{word}' must not be empty and must not hold a line break.");
        }
    }

    /// <summary>A client on Windows may name a file of silos on Linux.</summary>
    private static bool IsAbsolute(string? path) =>
        path is ['/', ..] || Path.IsPathFullyQualified(path.AsSpan()) || StorePaths.IsStorePath(path);

    private static void Check(bool isRight, string option, string message)
    {
        if (!isRight)
            throw new ArgumentException(message, option);
    }
}
