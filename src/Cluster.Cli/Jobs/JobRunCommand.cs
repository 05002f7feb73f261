using System.CommandLine;
using Cluster.Data;

namespace Cluster.Cli.Jobs;

/// <summary><c>cluster job run</c>: runs a mapper and a reducer from the user's assembly.</summary>
internal sealed class JobRunCommand : CliCommand
{
    private readonly JobArguments _job = new();
    private readonly JobRun _run = new();
    private readonly Option<string> _assembly = new("--assembly")
    {
        Description = "The assembly that contains the mapper and the reducer. It is uploaded to the silos.",
        HelpName = "X.dll",
        Required = true,
    };

    private readonly Option<string> _mapper = new("--mapper")
    {
        Description = "The full name of a public class derived from Cluster.Data.Mapper.",
        HelpName = "CLASS",
        Required = true,
    };

    private readonly Option<string> _reducer = new("--reducer")
    {
        Description = "The full name of a public class derived from Cluster.Data.Reducer.",
        HelpName = "CLASS",
        Required = true,
    };

    private readonly Option<string[]> _settings = new("--set")
    {
        Description = "A setting passed to Configure on the mapper and the reducer. Can be repeated.",
        HelpName = "KEY=VALUE",
        DefaultValueFactory = _ => [],
    };

    public JobRunCommand() : base("run", "Runs your own mapper and reducer on all silos.")
    {
        _settings.Validators.Add(result =>
        {
            foreach (var setting in result.GetValueOrDefault<string[]>() ?? [])
            {
                if (setting.IndexOf('=') <= 0)
                    result.AddError($"--set {setting} is not a key and a value. Use KEY=VALUE.");
            }
        });
        Add(_assembly);
        Add(_mapper);
        Add(_reducer);
        Add(_settings);
        _job.AddTo(this);
        _run.AddTo(this);
    }

    public override IReadOnlyList<string> Examples =>
        ["cluster job run --assembly bin/OwnJob.dll --mapper OwnJob.WordLengthMapper --reducer OwnJob.SumReducer book.txt"];

    public override TimeSpan? TerminationTimeout => JobRun.TerminationTimeout;

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var (mapper, reducer) = (context.Arguments.GetRequiredValue(_mapper), context.Arguments.GetRequiredValue(_reducer));
        var options = _job.Complete(context, new MapReduceOptions { Paths = _job.Paths(context), Mapper = mapper, Reducer = reducer });
        var assembly = context.Terminal.FullPath(context.Arguments.GetRequiredValue(_assembly));
        JobAssembly.ThrowIfNone(assembly);
        await using var connection = await context.ConnectAsync(cancellationToken);
        return await _run.RunAsync(
            context,
            connection.Client.Data,
            options with
            {
                Assembly = await JobAssembly.ShipAsync(context, connection.Client.Data, assembly, cancellationToken),
                Settings = context.Arguments.GetRequiredValue(_settings)
                    .Select(setting => setting.Split('=', 2))
                    .GroupBy(pair => pair[0], pair => pair[1])
                    .ToDictionary(group => group.Key, group => group.Last()),
            },
            cancellationToken);
    }
}
