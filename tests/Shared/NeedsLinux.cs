namespace Cluster;

/// <summary>Stands for all tests of a project on a system where they cannot run.</summary>
public sealed class NeedsLinux
{
    [Fact]
    public void Tests_OfThisProject_Skip() => Assert.Skip("They pause and signal processes, and find them in /proc. Run them on Linux.");
}
