% A process on another node that answers, over TCP without encryption: prints the mean, in microseconds.
-module(remote_spawn).
-export([main/0]).

main() ->
    {ok, Peer, Node} = peer:start(#{name => peer:random_name(), host => "localhost",
                                    args => ["-kernel", "inet_dist_use_interface", "{127,0,0,1}"]}),
    Trips = fun(Count) ->
                [begin spawn(Node, erlang, send, [self(), N]), receive N -> ok end end || N <- lists:seq(1, Count)]
            end,
    Trips(1000),
    {Time, _} = timer:tc(Trips, [10000]),
    io:format("~.2f~n", [Time / 10000]),
    peer:stop(Peer),
    halt().
