// Each of these tests starts several processes and kills some. Running two at a time was no faster on two cores, and made other tests on
// the machine time out.
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.None)]
