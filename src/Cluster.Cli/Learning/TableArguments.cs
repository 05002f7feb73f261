using System.CommandLine;
using Cluster.Cli.Jobs;
using Cluster.Learning;
using Cluster.Sql;

namespace Cluster.Cli.Learning;

/// <summary>The arguments that select a table and describe its file format.</summary>
internal sealed class TableArguments
{
    private readonly Argument<string[]> _paths = new("PATH")
    {
        Description = "CSV, Parquet, JSON or Excel files with the same columns, folders and quoted globs (*, ?, **). "
            + "Use store:// paths, or paths that refer to the same files on every silo.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Option<string?> _table = new("--table") { Description = "A SQL table or view, instead of files.", HelpName = "NAME" };

    private readonly Option<string?> _query = new("--query")
    {
        Description = "A SQL query, instead of files. @FILE reads the query from a file.",
        HelpName = "SQL",
    };

    private readonly Option<string?> _separator = new("--separator")
    {
        Description = "The field separator, such as ';' or tab. Default: detected.",
        HelpName = "CHAR",
    };

    private readonly ChoiceOption _decimal = new("--decimal", ["point", "comma"], "The decimal separator. Default: detected.");

    private readonly ChoiceOption _dateOrder = new(
        "--date-order", ["day", "month"], "Which part comes first in dates like 01/02/2024. Default: inferred from the other dates.");

    private readonly Option<string?> _sheet = new("--sheet")
    {
        Description = "The sheet to read from Excel workbooks. Needed if several have data.",
        HelpName = "NAME",
    };

    private readonly ChoiceOption _quoting = new(
        "--quoting", ["on", "off"], "Whether quotes enclose values. Needed if a quote takes in lines that look like rows.");

    private readonly Option<bool> _header = new("--header") { Description = "The first row is a header, even if it has numbers." };

    private readonly Option<bool> _noHeader = new("--no-header")
    {
        Description = "The first row is data, not a header. The columns are named 1, 2, 3 and so on.",
    };

    private readonly Option<string[]> _missing =
        Names("--missing", "A string that marks a missing value, in addition to NA, N/A, NaN, null, ? and the empty field.", "TEXT");

    private readonly Option<string[]> _notMissing =
        Names("--not-missing", "A marker such as NA that is an ordinary category. Among strings, None is one by default.", "TEXT");

    private readonly Option<string[]> _categories =
        Names("--category", "A numeric column to treat as categorical, such as a postal code.", "COLUMN");

    private readonly Option<string[]> _texts = Names("--text", "A column to treat as free text, such as short titles.", "COLUMN");

    private readonly Option<string[]> _drop = Names("--drop", "A column to exclude.", "COLUMN");

    private readonly Option<string?> _encoding = new("--encoding")
    {
        Description = "The encoding of files without a byte-order mark, such as windows-1252. Default: UTF-8. "
            + "utf-8-lossy accepts damaged bytes.",
        HelpName = "NAME",
    };

    /// <summary>The argument for the files. A command may give it a second meaning.</summary>
    public Argument<string[]> Paths => _paths;

    /// <summary>The option without which the command reads no table; null if it always reads one.</summary>
    public Option? OnlyWith { get; init; }

    /// <inheritdoc cref="TableOptions.UnclearAsStrings"/>
    public bool UnclearAsStrings { get; init; }

    /// <summary>Whether the command has the options that only concern the features of models.</summary>
    public bool HasFeatures { get; init; } = true;

    public void AddTo(Command command)
    {
        command.Add(_paths);
        command.Add(_table);
        command.Add(_query);
        if (HasFeatures)
        {
            command.Add(_drop);
            command.Add(_categories);
            command.Add(_notMissing);
            command.Add(_texts);
            command.Add(_dateOrder);
        }

        command.Add(_missing);
        command.Add(_separator);
        command.Add(_decimal);
        command.Add(_sheet);
        command.Add(_quoting);
        command.Add(_header);
        command.Add(_noHeader);
        command.Add(_encoding);
        command.Validators.Add(result =>
        {
            var hasPaths = result.GetResult(_paths) is { Tokens.Count: > 0 };
            Option[] ofFiles = [_separator, _decimal, _dateOrder, _sheet, _quoting, _header, _noHeader, _encoding];
            if (OnlyWith is { } needed && !IsGiven(needed))
            {
                if (Array.Find([_table, _query, _drop, _categories, _texts, _missing, _notMissing, .. ofFiles], IsGiven) is { } ofTable)
                    result.AddError($"{ofTable.Name} needs {needed.Name}.");
            }
            else if (new[] { hasPaths, IsGiven(_table), IsGiven(_query) }.Count(given => given) != 1)
            {
                result.AddError("Specify exactly one of PATH, --table and --query.");
            }
            else if (IsGiven(_header) && IsGiven(_noHeader))
            {
                result.AddError("Specify only one of --header and --no-header.");
            }
            else if (!hasPaths && Array.Find(ofFiles, IsGiven) is { } unused)
            {
                result.AddError($"{unused.Name} applies only to PATH. Remove it.");
            }

            bool IsGiven(Option option) => result.GetResult(option) is { Implicit: false };
        });
    }

    /// <summary>Reads the table, without the excluded columns.</summary>
    public async Task<LearningTable> ReadAsync(CommandContext context, ClusterLearning learning, CancellationToken cancellationToken) =>
        (await ReadAllAsync(context, learning, cancellationToken)).Drop(Dropped(context));

    /// <summary>Reads the table with all its columns.</summary>
    public Task<LearningTable> ReadAllAsync(CommandContext context, ClusterLearning learning, CancellationToken cancellationToken) =>
        ReadAsync(
            context, OptionsOf(context.Arguments), learning.ReadQueryAsync, learning.ReadTableAsync, learning.ReadAsync, cancellationToken);

    public string[] Dropped(CommandContext context) => context.Arguments.GetValue(_drop) ?? [];

    /// <summary>Reads rows to score from other files, with the same options.</summary>
    public Task<LearningTable> ReadOtherAsync(
        CommandContext context, ClusterLearning learning, string path, CancellationToken cancellationToken) => learning.ReadAsync(
        InputPaths.Resolve([path], context.Terminal), OptionsOf(context.Arguments) with { UnclearAsStrings = true }, cancellationToken);

    /// <summary>Calls the reader for the selected source: a query, a table or files.</summary>
    public async Task<T> ReadAsync<TOptions, T>(
        CommandContext context, TOptions options, Func<SqlQuery, TOptions, CancellationToken, Task<T>> readQuery,
        Func<string, TOptions, CancellationToken, Task<T>> readTable,
        Func<IReadOnlyList<string>, TOptions, CancellationToken, Task<T>> readFiles, CancellationToken cancellationToken)
    {
        var arguments = context.Arguments;
        var query = arguments.GetValue(_query) is { } sql
            ? SqlQuery.FromText(await TextOrFile.ReadAsync(_query.Name, sql, context.Terminal, cancellationToken))
            : null;
        return await (query is not null ? readQuery(query, options, cancellationToken)
            : arguments.GetValue(_table) is { } name ? readTable(name, options, cancellationToken)
            : readFiles(InputPaths.Resolve(arguments.GetRequiredValue(_paths), context.Terminal), options, cancellationToken));
    }

    public TableOptions OptionsOf(ParseResult arguments) => new()
    {
        Separator = arguments.GetValue(_separator) switch
        {
            null => null,
            "tab" or "\\t" => '\t',
            { Length: 1 } text => text[0],
            var text => throw new CommandFailedException(
                ExitCode.Usage, $"--separator {text} is more than one character. Use a single character, or 'tab'."),
        },
        DecimalSign = arguments.GetValue(_decimal) switch { "comma" => ',', "point" => '.', _ => null },
        DayFirst = arguments.GetValue(_dateOrder) is { } first ? first == "day" : null,
        Sheet = arguments.GetValue(_sheet),
        HasHeader = arguments.GetValue(_noHeader) ? false : arguments.GetValue(_header) ? true : null,
        Quoting = arguments.GetValue(_quoting) is { } quoting ? quoting == "on" : null,
        MissingValues = arguments.GetValue(_missing) ?? [],
        NotMissing = arguments.GetValue(_notMissing) ?? [],
        Categories = arguments.GetValue(_categories) ?? [],
        Texts = arguments.GetValue(_texts) ?? [],
        Encoding = arguments.GetValue(_encoding),
        UnclearAsStrings = UnclearAsStrings,
    };

    /// <summary>Creates a repeatable option with one name per occurrence.</summary>
    public static Option<string[]> Names(string name, string description, string helpName) =>
        new(name) { Description = $"{description} Can be repeated.", HelpName = helpName, DefaultValueFactory = _ => [] };
}
