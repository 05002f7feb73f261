using System.CommandLine;
using Cluster.Cli.Json;

namespace Cluster.Cli.Learning;

/// <summary><c>cluster learning predict NAME COLUMN=VALUE...</c>: asks a published model.</summary>
internal sealed class PredictCommand : CliCommand
{
    private readonly ModelNameArgument _name = new();

    private readonly Argument<string[]> _values = new("VALUE")
    {
        Description = "The input row: column=value for each column that has a value, "
            + "or only the numbers for an imported model that takes a list.",
        Arity = ArgumentArity.OneOrMore,
    };

    public PredictCommand() : base("predict", "Gets a published model's prediction for one row.")
    {
        Add(_name);
        Add(_values);
    }

    public override IReadOnlyList<string> Examples =>
        [
            "cluster learning predict penguins island=Dream bill_length_mm=39.1",
            "cluster learning predict iris 5.1 3.5 1.4 0.2 --json | jq .scores",
        ];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var values = context.Arguments.GetRequiredValue(_values);
        await using var connection = await context.ConnectAsync(cancellationToken);
        var (models, name) = (connection.Client.Models, context.Arguments.GetRequiredValue(_name));

        // Both a column's name and its value may contain the sign. Then only the model knows where the name ends.
        var inputs = Array.Exists(values, value => value.AsSpan().Count('=') > 1)
            ? (await models.DescribeAsync(name, cancellationToken)).Inputs
            : [];
        var prediction = await models.PredictAsync(name, Row(values, [.. inputs.Select(input => input.Name)]), cancellationToken);
        foreach (var warning in prediction.Warnings)
        {
            context.WriteNote($"warning: {warning}");
        }

        if (context.Json)
        {
            context.WriteDocument(prediction, CliJson.Documents.ModelPrediction);
        }
        else
        {
            context.WriteLine(prediction.ToString());
        }

        return ExitCode.Ok;
    }

    private static object Row(string[] values, string[] columns)
    {
        if (!Array.Exists(values, value => value.Contains('=', StringComparison.Ordinal)))
        {
            return values;
        }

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
            {
                throw new CommandFailedException(ExitCode.Usage, $"There are two values for '{value[..end]}'. Specify each column once.");
            }
        }

        return row;
    }
}
