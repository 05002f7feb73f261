using Cluster.Transactions;

namespace Cluster.Dashboard.Live;

/// <summary>The cluster's transaction statistics. Each page searches for individual transactions itself.</summary>
internal sealed record TransactionPicture(TransactionStatistics Statistics);
