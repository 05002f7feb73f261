using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Transactions.Registers;

/// <summary>
/// Runs transactions alongside plain reads, writes and compare-and-sets of the same registers. The history must be strictly serializable,
/// so plain operations are linearizable and never see a partial transaction. Every promise must eventually be settled.
/// </summary>
public sealed class RegisterTransactionSimulationTests(ITestOutputHelper output)
{
    private const int UsualSeeds = 300;

    private static readonly string[] Steps =
    [
        .. new[]
        {
            RegisterCallKind.Read, RegisterCallKind.Promise, RegisterCallKind.Settle, RegisterCallKind.Decide, RegisterCallKind.Forget,
        }.SelectMany(kind => new[] { $"{kind}", $"answer to {kind}" }),
        "Ask", "Break", "Keep", "Undo",
    ];

    public static TheoryData<string> Faults => [.. RegisterTransactionFault.All.Keys];

    [Fact]
    public void TransactionsAndPlainOperations_UnderAllFaults_AreStrictlySerializable_AndEnd()
    {
        var summary = Seeds.Run(UsualSeeds, world => RegisterTransactionWorld.Run(world));
        output.WriteLine(summary.ToString());
        Seeds.AssertCovered(
            summary,
            "committed", "aborted", "promises met", "promises broken by others", "plain Done", "plain Mismatch", "plain Unknown", "lost");

        // A tenth of the seeds is too few to crash at every step.
        if (Seeds.Chosen(UsualSeeds).Length >= UsualSeeds)
            Seeds.AssertCovered(summary, Steps.Select(step => $"crash at {step}"));
    }

    [Theory]
    [MemberData(nameof(Faults))]
    public void PlantedFault_IsFound(string fault)
    {
        var (broken, symptom) = RegisterTransactionFault.All[fault];

        Seeds.AssertFinds(
            symptom, world => RegisterTransactionWorld.Run(world, broken), world => RegisterTransactionWorld.Run(world), 3_000);
    }
}
