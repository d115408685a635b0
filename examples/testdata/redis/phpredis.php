<?php
// phpredis as it comes: php phpredis.php [serializers] URL [TLS]
// Unsupported commands such as sMembers return false for every error. A command above 16 MiB may too.
$args = array_slice($argv, 1);
$withSerializers = $args[0] === 'serializers' && array_shift($args);
[$url, $tls] = $args + [1 => null];
['host' => $host, 'port' => $port] = parse_url($url);
$client = new Redis();
if ($tls) {
    $client->connect("tls://$host", $port, 0, null, 0, 0, ['stream' => ['cafile' => "$tls/ca.pem", 'local_cert' => "$tls/tls.pem", 'local_pk' => "$tls/tls.key"]]);
} else {
    $client->pconnect($host, $port); // from the pool
}

// Prints the answer as ones and zeros, or the message of the exception.
function show(string $name, callable $lookup): void
{
    try {
        $answer = $lookup();
        echo $name, ' ', is_string($answer) ? $answer : implode(' ', array_map('intval', (array) $answer)), "\n";
    } catch (RedisException $e) {
        echo $name, ' throws ', $e->getMessage(), "\n";
    }
}

if ($withSerializers) {
    foreach (['php' => Redis::SERIALIZER_PHP, 'igbinary' => Redis::SERIALIZER_IGBINARY] as $name => $serializer) {
        $client->setOption(Redis::OPT_SERIALIZER, $serializer);
        foreach ([['ip', '203.0.113.9'], ['person', 'name/张三'], ['merchant', '0102/4711'], ['device', 'dev-1'], ['device', 13800138000]] as [$kind, $value]) {
            show($name, fn () => $client->sIsMember("risk:$kind", $value));
        }
    }
    $client->setOption(Redis::OPT_SERIALIZER, Redis::SERIALIZER_JSON);
    foreach ([['person', 'name/张三'], ['device', 'dev-1'], ['device', '设备一']] as [$kind, $value]) {
        show('json', fn () => $client->sIsMember("risk:$kind", $value));
    }
    exit;
}

show('unreadable', fn () => $client->sIsMember('risk:ip', 'x'));
show('unlisted', fn () => $client->sIsMember('risk:ip', '198.51.100.1'));
show('listed', fn () => $client->sIsMember('risk:ip', '203.0.113.9'));
show('many', fn () => $client->sMisMember('risk:ip', '203.0.113.9', '198.51.100.1'));
show('transaction', fn () => $client->multi()->sIsMember('risk:ip', '203.0.113.9')->sIsMember('risk:ip', '198.51.100.1')->exec());
show('pipeline', fn () => $client->pipeline()->sIsMember('risk:ip', '203.0.113.9')->sIsMember('risk:ip', '198.51.100.1')->exec());
show('unsupported', fn () => $client->exists('blacklist:203.0.113.9'));
show('check', fn () => json_decode($client->rawCommand('RISK.CHECK', 'payer.ip=203.0.113.9'))->advice);
show('overlong', fn () => $client->sIsMember('risk:device', str_repeat('x', 5 << 20)));
