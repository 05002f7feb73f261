using System.CommandLine;
using Cluster.Benchmarks.Breadth;
using Cluster.Benchmarks.Distance;
using Cluster.Benchmarks.Graphs;
using Cluster.Benchmarks.Lake;
using Cluster.Benchmarks.Learning;
using Cluster.Benchmarks.Locks;
using Cluster.Benchmarks.Measuring;
using Cluster.Benchmarks.Overload;
using Cluster.Benchmarks.Page;
using Cluster.Benchmarks.Pipelines;
using Cluster.Benchmarks.Registers;
using Cluster.Benchmarks.Registers.Akka;
using Cluster.Benchmarks.Results;
using Cluster.Benchmarks.Sagas;
using Cluster.Benchmarks.Scale;
using Cluster.Benchmarks.Sql;
using Cluster.Benchmarks.Streams;
using Cluster.Benchmarks.Transactions;
using Cluster.Benchmarks.Transactions.Peers;
using Cluster.Benchmarks.WordCount;

var json = new Option<string?>("--json") { Description = "Add the figures to this file, or replace them there.", Recursive = true };

// Each benchmark is a command of its own, in a folder of its own. `dotnet run -c Release --project benchmarks -- --help` lists them.
var arguments = new RootCommand("Measures Cluster beside its peers, in the same run on the same machine.")
{
    json,
    WordCountCommand.Create(),
    CoreCommand.Create(),
    PipelinesCommand.Create(),
    WorkersCommand.Create(),
    RegistersCommand.Create(),
    RegisterSizeCommand.Create(),
    IdleCommand.Create(),
    StartCommand.Create(),
    AkkaNodeCommand.Create(),
    LocksCommand.Create(),
    TransactionsCommand.Create(),
    OrleansSiloCommand.Create(),
    SagasCommand.Create(),
    SqlBenchmarkCommand.Create(),
    StatementsCommand.Create(),
    SparkCommand.Create(),
    MergeCommand.Create(),
    StoresCommand.Create(),
    StreamsBenchmarkCommand.Create(),
    LearningBenchmarkCommand.Create(),
    GraphsCommand.Create(),
    ScaleCommand.Create(),
    DistanceCommand.Create(),
    BreadthCommand.Create(),
    FailoverCommand.Create(),
    OverloadCommand.Create(),
    SoakCommand.Create(),
    PageCommand.Create(),
}.Parse(args);
var exitCode = await arguments.InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = TimeSpan.FromSeconds(20) });
if (exitCode == 0 && arguments.GetValue(json) is { } file)
    ResultFile.Add(file, string.Join(' ', args.Where(argument => argument != json.Name && argument != file)), Figures.All);

return exitCode;
