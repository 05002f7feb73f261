using System.Diagnostics;
using Cluster.TestKit.Silos;

namespace Cluster.Programs.Registers;

public sealed class MemoryReturnTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task IdleSilo_WhoseRegistersWereDeleted_GivesTheirMemoryBack()
    {
        const int count = 5000, bytes = 60_000;
        var settings = new Dictionary<string, string> { ["Cluster__Registers__RemoveAfter"] = "00:00:01" };
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 1, Token, settings);
        var registers = (await silos.ConnectAsync(Token)).Registers;
        var empty = Resident();

        for (var number = 0; number < count; number++)
            await registers.Get<byte[]>($"large/{number}").WriteAsync(new byte[bytes], cancellationToken: Token);
        Assert.InRange(Resident() - empty, count * bytes / 2, long.MaxValue);
        for (var number = 0; number < count; number++)
            await registers.Get<byte[]>($"large/{number}").DeleteAsync(cancellationToken: Token);

        await Eventually.GivesAsync(() => Task.FromResult(Resident() - empty), kept => kept < count * bytes / 3);

        long Resident()
        {
            using var process = Process.GetProcessById(silos.Silos[0].Id);
            return process.WorkingSet64;
        }
    }
}
