namespace Cluster.Bank;

/// <summary>The outbox message that announces a transfer.</summary>
[GenerateSerializer, Alias("Cluster.Bank.Notice")]
internal sealed record Notice
{
    /// <summary>The number of boards per bank.</summary>
    public const int Boards = 32;

    /// <summary>The board that stores this notice.</summary>
    [Id(0)]
    public int Board { get; init; }

    /// <summary>The name of a board's register, which maps each notice's key to its delivery count.</summary>
    public static string NameOf(int board) => $"bank/notices/{board}";
}
