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

    private readonly IntegerOption _top = new(
        "--top", "N", min: 0, max: 10_000, byDefault: 10, "How many top entries to show, 0 to 10000.");

    private readonly Option<string?> _out = new("--out", "-o")
    {
        Description = "The result file. It is written completely or not at all.",
        HelpName = "FILE",
    };

    private readonly ChoiceOption _format = new(
        "--format", ["tsv", "json"], "The format of the result file. Default: json if its name ends in .json, otherwise tsv.");

    private readonly Option<string?> _split = new("--split-size")
    {
        Description = "The target size of a map split, 64KiB to 1GiB. Default: 16MiB.",
        HelpName = "SIZE",
    };

    private readonly NullableIntegerOption _partitions = new(
        "--partitions", "N", min: 1, max: 1024, "The number of reduce partitions, 1 to 1024. Default: two per silo.");

    public JobArguments()
    {
        _split.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<string?>() is { } text
                && (!ByteSize.TryParse(text, out var bytes) || bytes is < SmallestSplit or > LargestSplit))
            {
                result.AddError($"--split-size {text} is not a size from 64KiB to 1GiB. Use a value such as 16MiB, 64k or 1048576.");
            }
        });
    }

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

    /// <exception cref="CommandFailedException">A path does not exist (exit code 2).</exception>
    public IReadOnlyList<string> Paths(CommandContext context) =>
        InputPaths.Resolve(context.Arguments.GetRequiredValue(_paths), context.Terminal);

    /// <summary>Sets the options that all kinds of job have.</summary>
    /// <exception cref="CommandFailedException">The folder of the result file does not exist (exit code 2).</exception>
    public T Complete<T>(CommandContext context, T options)
        where T : JobOptions => options with
        {
            Output = InputPaths.ResolveOutput(context.Arguments.GetValue(_out), context.Terminal),
            Format = Format(context),
            Top = context.Arguments.GetValue(_top),
            SplitBytes = SplitBytes(context) ?? options.SplitBytes,
            Partitions = context.Arguments.GetValue(_partitions),
            Encoding = context.Arguments.GetValue(_encoding),
        };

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
