using System.CommandLine;
using Cluster.Cli.Json;
using Cluster.Learning;

namespace Cluster.Cli.Learning;

/// <summary><c>cluster learning predict NAME COLUMN=VALUE...</c> or <c>NAME FILE --output FILE</c>: runs a published model.</summary>
internal sealed class PredictCommand : CliCommand
{
    private readonly ModelNameArgument _name = new();

    private readonly Option<string?> _output = new("--output", "--out")
    {
        Description = "Predict a whole table, and write it with predictions and probabilities to this .csv, .tsv or .parquet file.",
        HelpName = "FILE",
    };

    private readonly Option<string[]> _keep =
        TableArguments.Names("--keep", "A column to copy to the output, such as an ID. Default: all columns.", "COLUMN");

    private readonly Option<bool> _spreadsheet = new("--spreadsheet")
    {
        Description = "Write text for a spreadsheet: strings such as =1+1 and 007 get a leading apostrophe, so that they stay text.",
    };

    private readonly TableArguments _table;

    public PredictCommand() : base("predict", "Gets a published model's prediction for one row, or writes those for a table to a file.")
    {
        Add(_name);
        Add(_output);
        Add(_keep);
        Add(_spreadsheet);
        _table = new TableArguments { OnlyWith = _output, UnclearAsStrings = true };
        _table.Paths.HelpName = "VALUE|PATH";
        _table.Paths.Description = "The input row: column=value for each column that has a value, or only the numbers for an imported "
            + $"model that takes a list. With --output: {_table.Paths.Description}";
        _table.AddTo(this);
    }

    public override IReadOnlyList<string> Examples =>
        [
            "cluster learning predict penguins island=Dream bill_length_mm=39.1",
            "cluster learning predict iris 5.1 3.5 1.4 0.2 --json | jq .scores",
            "cluster learning predict churn customers.csv --keep id --output scored.csv",
            "cluster learning predict churn --table customers --output store://main/scored.parquet",
        ];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        if (context.Arguments.GetValue(_output) is { } output)
            return await PredictTableAsync(context, output, cancellationToken);

        var values = context.Arguments.GetValue(_table.Paths) ?? [];
        if (values.Length == 0 || context.Arguments.GetValue(_keep) is [_, ..] || context.Arguments.GetValue(_spreadsheet)
            || IsTableFile(values[0], context.Terminal))
        {
            throw new CommandFailedException(ExitCode.Usage, "Specify one row as column=value, or a table together with --output FILE.");
        }

        await using var connection = await context.ConnectAsync(cancellationToken);
        var (models, name) = (connection.Client.Models, context.Arguments.GetRequiredValue(_name));

        // Both the column name and the value may contain '='. Only the model's column names can then resolve the split.
        var inputs = Array.Exists(values, value => value.AsSpan().Count('=') > 1)
            ? (await models.DescribeAsync(name, cancellationToken)).Inputs
            : [];
        var prediction = await models.PredictAsync(name, Row(values, [.. inputs.Select(input => input.Name)]), cancellationToken);
        context.WriteWarnings(prediction.Warnings);

        if (context.Json)
            context.WriteDocument(prediction, CliJson.Documents.ModelPrediction);
        else
            context.WriteLine(prediction.ToString());

        return ExitCode.Ok;
    }

    // A text model would otherwise treat the file name as its input.
    private static bool IsTableFile(string value, Terminal terminal) =>
        StorePaths.IsStorePath(value) || (Path.GetExtension(value).Any(char.IsAsciiLetter) && File.Exists(terminal.FullPath(value)));

    private async Task<int> PredictTableAsync(CommandContext context, string output, CancellationToken cancellationToken)
    {
        output = StorePaths.IsStorePath(output) ? output : context.Terminal.FullPath(output);
        await using var connection = await context.ConnectAsync(cancellationToken);
        var (models, name) = (connection.Client.Models, context.Arguments.GetRequiredValue(_name));

        // Fail on a wrong model name before reading a large table.
        await models.DescribeAsync(name, cancellationToken);
        var table = await _table.ReadAsync(context, connection.Client.Learning, cancellationToken);
        var options = new PredictionOptions
        {
            Keep = context.Arguments.GetValue(_keep) is [_, ..] some ? some : null,
            EscapeFormulas = context.Arguments.GetValue(_spreadsheet),
        };
        var file = await FitProgress.ShowAsync(
            context, progress => models.PredictToFileAsync(name, table, output, options, progress, cancellationToken), "Predicting");
        context.WriteWarnings(file.Warnings);

        if (context.Json)
            context.WriteDocument(file, CliJson.Documents.PredictionFile);
        else
            context.WriteLine($"Wrote {Plural.Count(file.Rows, "row")} to {file.Path} with version {file.Version} of {name}.");

        return ExitCode.Ok;
    }

    private static object Row(string[] values, string[] columns)
    {
        if (!Array.Exists(values, value => value.Contains('=', StringComparison.Ordinal)))
            return values;

        var row = new Dictionary<string, string>();
        foreach (var value in values)
        {
            var end = columns.Where(column => value.StartsWith(column + "=", StringComparison.OrdinalIgnoreCase))
                .Max(column => (int?)column.Length) ?? value.IndexOf('=', StringComparison.Ordinal);
            if (end <= 0)
            {
                throw new CommandFailedException(
                    ExitCode.Usage, $"'{value}' is not a column and a value. Use column=value, such as length=39.1.");
            }

            if (!row.TryAdd(value[..end], value[(end + 1)..]))
                throw new CommandFailedException(ExitCode.Usage, $"There are two values for '{value[..end]}'. Specify each column once.");
        }

        return row;
    }
}
