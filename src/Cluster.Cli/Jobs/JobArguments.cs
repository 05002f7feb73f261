using System.CommandLine;
using Cluster.Data;

namespace Cluster.Cli.Jobs;

/// <summary>The arguments common to all jobs, and their conversion to job options.</summary>
internal sealed class JobArguments
{
    private const long SmallestSplit = 64 << 10;
    private const long LargestSplit = 1 << 30;

    private readonly Argument<string[]> _paths = new("PATH")
    {
        Description = "Files, folders (read recursively) and quoted globs (*, ?, **). "
            + "Use store:// paths, or paths that refer to the same files on every silo.",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<string?> _encoding = new("--encoding")
    {
        Description = "The encoding of files without a byte-order mark, such as windows-1252, gbk or utf-16. Default: UTF-8. "
            + "utf-8-lossy accepts damaged bytes.",
        HelpName = "NAME",
    };

    private readonly Option<int> _top = new("--top")
    {
        Description = "How many top entries to show, 0 to 10000.",
        HelpName = "N",
        DefaultValueFactory = _ => 10,
        CustomParser = IntegerParser.InRange("--top", 0, 10_000),
    };

    private readonly Option<string?> _out = new("--out", "-o")
    {
        Description = "The result file. It is written completely or not at all.",
        HelpName = "FILE",
    };

    private readonly Option<string?> _format = new("--format")
    {
        Description = "The format of the result file. Default: json if its name ends in .json, otherwise tsv.",
        HelpName = "tsv|json",
    };

    private readonly Option<string?> _split = new("--split-size")
    {
        Description = "The target size of a map split, 64KiB to 1GiB. Default: 16MiB.",
        HelpName = "SIZE",
    };

    private readonly Option<int?> _partitions = new("--partitions")
    {
        Description = "The number of reduce partitions, 1 to 1024. Default: two per silo.",
        HelpName = "N",
        CustomParser = IntegerParser.OptionalInRange("--partitions", 1, 1024),
    };

    public JobArguments()
    {
        _format.AcceptOnlyFromAmong("tsv", "json");
        _split.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<string?>() is { } text
                && (!ByteSize.TryParse(text, out var bytes) || bytes is < SmallestSplit or > LargestSplit))
            {
                result.AddError($"--split-size {text} is not a size from 64KiB to 1GiB. Use a value such as 16MiB, 64k or 1048576.");
            }
        });
    }

    public int Top(ParseResult arguments) => arguments.GetValue(_top);

    public void AddTo(Command command)
    {
        command.Add(_paths);
        command.Add(_encoding);
        command.Add(_top);
        command.Add(_out);
        command.Add(_format);
        command.Add(_split);
        command.Add(_partitions);
    }

    /// <summary>Creates word count options, except for the word definition.</summary>
    /// <exception cref="CommandFailedException">A path does not exist (exit code 2).</exception>
    public WordCountOptions WordCount(CommandContext context) => new()
    {
        Paths = Paths(context),
        Output = Output(context),
        Format = Format(context),
        Top = Top(context.Arguments),
        SplitBytes = SplitBytes(context) ?? SplitDefault,
        Partitions = context.Arguments.GetValue(_partitions),
        Encoding = context.Arguments.GetValue(_encoding),
    };

    /// <summary>Creates the options of a custom job.</summary>
    /// <exception cref="CommandFailedException">A path does not exist (exit code 2).</exception>
    public MapReduceOptions MapReduce(CommandContext context, string mapper, string reducer) => new()
    {
        Mapper = mapper,
        Reducer = reducer,
        Paths = Paths(context),
        Output = Output(context),
        Format = Format(context),
        Top = Top(context.Arguments),
        SplitBytes = SplitBytes(context) ?? SplitDefault,
        Partitions = context.Arguments.GetValue(_partitions),
        Encoding = context.Arguments.GetValue(_encoding),
    };

    private static long SplitDefault { get; } = new WordCountOptions { Paths = [] }.SplitBytes;

    private IReadOnlyList<string> Paths(CommandContext context) =>
        InputPaths.Resolve(context.Arguments.GetRequiredValue(_paths), context.Terminal);

    private string? Output(CommandContext context) => InputPaths.ResolveOutput(context.Arguments.GetValue(_out), context.Terminal);

    private OutputFormat Format(CommandContext context) => context.Arguments.GetValue(_format) switch
    {
        "json" => OutputFormat.Json,
        "tsv" => OutputFormat.Tsv,
        _ => context.Arguments.GetValue(_out)?.EndsWith(".json", StringComparison.OrdinalIgnoreCase) == true
            ? OutputFormat.Json
            : OutputFormat.Tsv,
    };

    private long? SplitBytes(CommandContext context) =>
        context.Arguments.GetValue(_split) is { } text && ByteSize.TryParse(text, out var bytes) ? bytes : null;
}
