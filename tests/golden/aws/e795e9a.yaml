# Printed by millrace aws template. The steps: docs/operations/aws.md.
AWSTemplateFormatVersion: "2010-09-09"
Description: Millrace in three availability zones

Parameters:
  VpcId: {Type: "AWS::EC2::VPC::Id", Description: With DNS support and DNS host names}
  SubnetA: {Type: "AWS::EC2::Subnet::Id", Description: "A private subnet in ZoneA, with a way out (NAT) to Debian's packages and AWS"}
  ZoneA: {Type: "AWS::EC2::AvailabilityZone::Name"}
  SubnetB: {Type: "AWS::EC2::Subnet::Id", Description: "A private subnet in ZoneB, with a way out (NAT) to Debian's packages and AWS"}
  ZoneB: {Type: "AWS::EC2::AvailabilityZone::Name"}
  SubnetC: {Type: "AWS::EC2::Subnet::Id", Description: "A private subnet in ZoneC, with a way out (NAT) to Debian's packages and AWS"}
  ZoneC: {Type: "AWS::EC2::AvailabilityZone::Name"}
  ImageId:
    # Not "the latest" from Parameter Store: that would replace all nodes at the first update after a new image.
    Type: AWS::EC2::Image::Id
    Description: Debian 12 or 13, for the processor of InstanceType
  InstanceType: {Type: String, Default: m7i.large, Description: A type with the Nitro system}
  PackageUrl:
    Type: String
    AllowedPattern: s3://[a-z0-9.-]+/[A-Za-z0-9/_.+~-]+\.deb
    ConstraintDescription: has to be s3://BUCKET/NAME.deb, without blanks or quotes
    Description: The package for the image's release and processor, with the version in its name
  ClientSecurityGroupId: {Type: "AWS::EC2::SecurityGroup::Id", Description: Its members reach port 9092}
  MonitoringSecurityGroupId: {Type: "AWS::EC2::SecurityGroup::Id", Description: Its members reach port 9644}
  VolumeGiB: {Type: Number, Default: 500, MinValue: 10}
  VolumeMiBps: {Type: Number, Default: 125, MinValue: 125}
  VolumeIops: {Type: Number, Default: 3000, MinValue: 3000}
  DomainName:
    Type: String
    Default: millrace.internal
    AllowedPattern: "[a-z0-9-]+(\\.[a-z0-9-]+)+"
    Description: Node N is bN.DomainName. One name for each cluster in a VPC; it cannot change later
  ExistingVolume1: {Type: String, Default: "", AllowedPattern: "(vol-[0-9a-f]+)?", Description: For node 1 in place of the stack's own}
  PackageUrl1: {Type: String, Default: "", AllowedPattern: "(s3://[A-Za-z0-9/_.+~-]+)?", Description: To mend node 1 alone}
  ImageId1: {Type: String, Default: "", AllowedPattern: "(ami-[0-9a-f]+)?", Description: To mend node 1 alone}
  InstanceType1: {Type: String, Default: "", Description: To mend node 1 alone}
  ExistingVolume2: {Type: String, Default: "", AllowedPattern: "(vol-[0-9a-f]+)?", Description: For node 2 in place of the stack's own}
  PackageUrl2: {Type: String, Default: "", AllowedPattern: "(s3://[A-Za-z0-9/_.+~-]+)?", Description: To mend node 2 alone}
  ImageId2: {Type: String, Default: "", AllowedPattern: "(ami-[0-9a-f]+)?", Description: To mend node 2 alone}
  InstanceType2: {Type: String, Default: "", Description: To mend node 2 alone}
  ExistingVolume3: {Type: String, Default: "", AllowedPattern: "(vol-[0-9a-f]+)?", Description: For node 3 in place of the stack's own}
  PackageUrl3: {Type: String, Default: "", AllowedPattern: "(s3://[A-Za-z0-9/_.+~-]+)?", Description: To mend node 3 alone}
  ImageId3: {Type: String, Default: "", AllowedPattern: "(ami-[0-9a-f]+)?", Description: To mend node 3 alone}
  InstanceType3: {Type: String, Default: "", Description: To mend node 3 alone}

Rules:
  ThreeZones:
    Assertions:
      - Assert: {"Fn::Contains": [[!Ref ZoneA], {"Fn::ValueOf": [SubnetA, AvailabilityZone]}]}
        AssertDescription: SubnetA is not in ZoneA
      - Assert: {"Fn::Contains": [[!Ref ZoneB], {"Fn::ValueOf": [SubnetB, AvailabilityZone]}]}
        AssertDescription: SubnetB is not in ZoneB
      - Assert: {"Fn::Contains": [[!Ref ZoneC], {"Fn::ValueOf": [SubnetC, AvailabilityZone]}]}
        AssertDescription: SubnetC is not in ZoneC
      - Assert: !Not [!Equals [!Ref ZoneA, !Ref ZoneB]]
        AssertDescription: ZoneA and ZoneB are the same
      - Assert: !Not [!Equals [!Ref ZoneB, !Ref ZoneC]]
        AssertDescription: ZoneB and ZoneC are the same
      - Assert: !Not [!Equals [!Ref ZoneA, !Ref ZoneC]]
        AssertDescription: ZoneA and ZoneC are the same

Conditions:
  CommonPackage1: !Equals [!Ref PackageUrl1, ""]
  CommonImage1: !Equals [!Ref ImageId1, ""]
  CommonType1: !Equals [!Ref InstanceType1, ""]
  MakesVolume1: !Equals [!Ref ExistingVolume1, ""]
  CommonPackage2: !Equals [!Ref PackageUrl2, ""]
  CommonImage2: !Equals [!Ref ImageId2, ""]
  CommonType2: !Equals [!Ref InstanceType2, ""]
  MakesVolume2: !Equals [!Ref ExistingVolume2, ""]
  CommonPackage3: !Equals [!Ref PackageUrl3, ""]
  CommonImage3: !Equals [!Ref ImageId3, ""]
  CommonType3: !Equals [!Ref InstanceType3, ""]
  MakesVolume3: !Equals [!Ref ExistingVolume3, ""]

Resources:
  Names:
    Type: AWS::Route53::HostedZone
    # The nodes write their own records, and a zone with records cannot be deleted.
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      Name: !Ref DomainName
      VPCs: [{VPCId: !Ref VpcId, VPCRegion: !Ref "AWS::Region"}]

  Authority:
    Type: AWS::KMS::Key
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      Description: !Sub Signs the certificates of ${AWS::StackName}
      KeySpec: ECC_NIST_P256
      KeyUsage: SIGN_VERIFY
      KeyPolicy:
        Version: "2012-10-17"
        Statement:
          - {Effect: Allow, Principal: {AWS: !Sub "arn:${AWS::Partition}:iam::${AWS::AccountId}:root"}, Action: "kms:*", Resource: "*"}

  AdminPassword:
    Type: AWS::SecretsManager::Secret
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      Description: !Sub First password of the user admin of ${AWS::StackName}
      GenerateSecretString: {PasswordLength: 32, ExcludePunctuation: true}

  NodeGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: Millrace nodes
      VpcId: !Ref VpcId
      SecurityGroupIngress:
        - {IpProtocol: tcp, FromPort: 9092, ToPort: 9092, SourceSecurityGroupId: !Ref ClientSecurityGroupId}
        - {IpProtocol: tcp, FromPort: 9644, ToPort: 9644, SourceSecurityGroupId: !Ref MonitoringSecurityGroupId}

  # 9093: quorum and replication. 9094: the boot step's questions. Both take the certificates of nodes only.
  NodeIngress:
    Type: AWS::EC2::SecurityGroupIngress
    Properties: {GroupId: !Ref NodeGroup, IpProtocol: tcp, FromPort: 9093, ToPort: 9094, SourceSecurityGroupId: !Ref NodeGroup}

  Role:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{Effect: Allow, Principal: {Service: ec2.amazonaws.com}, Action: "sts:AssumeRole"}]
      Policies:
        - PolicyName: node
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - {Effect: Allow, Action: "ec2:DescribeVolumes", Resource: "*"}
              - Effect: Allow
                Action: ec2:AttachVolume
                Resource:
                  - !Sub arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:volume/*
                  - !Sub arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*
                Condition: {StringEquals: {"aws:ResourceTag/millrace:cluster": !Ref "AWS::StackName"}}
              - Effect: Allow
                Action: route53:ChangeResourceRecordSets
                Resource: !Sub arn:${AWS::Partition}:route53:::hostedzone/${Names}
                Condition:
                  ForAllValues:StringEquals:
                    route53:ChangeResourceRecordSetsRecordTypes: [A]
                    route53:ChangeResourceRecordSetsActions: [UPSERT]
              - Effect: Allow
                Action: ["ssm:GetParameter", "ssm:PutParameter"]
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/millrace/${AWS::StackName}/*
              - {Effect: Deny, Action: "ssm:PutParameter", Resource: "*", Condition: {StringEquals: {"ssm:Overwrite": "true"}}}
              - {Effect: Allow, Action: ["kms:Sign", "kms:GetPublicKey"], Resource: !GetAtt Authority.Arn}
              - {Effect: Allow, Action: "secretsmanager:GetSecretValue", Resource: !Ref AdminPassword}
              - {Effect: Allow, Action: "cloudformation:SignalResource", Resource: !Ref "AWS::StackId"}
              # Every package of the bucket: during an upgrade a node that waits for its turn may need the old one.
              - Effect: Allow
                Action: s3:GetObject
                Resource: !Sub ["arn:${AWS::Partition}:s3:::${Bucket}/*.deb", {Bucket: !Select [2, !Split [/, !Ref PackageUrl]]}]
              # Session Manager. AWS's managed policy would also open all parameters.
              - Effect: Allow
                Action:
                  - ssm:UpdateInstanceInformation
                  - ssmmessages:CreateControlChannel
                  - ssmmessages:CreateDataChannel
                  - ssmmessages:OpenControlChannel
                  - ssmmessages:OpenDataChannel
                Resource: "*"

  Profile:
    Type: AWS::IAM::InstanceProfile
    Properties: {Roles: [!Ref Role]}

  Volume1:
    Type: AWS::EC2::Volume
    Condition: MakesVolume1
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      AvailabilityZone: !Ref ZoneA
      VolumeType: gp3
      Encrypted: true
      Size: !Ref VolumeGiB
      Throughput: !Ref VolumeMiBps
      Iops: !Ref VolumeIops
      Tags:
        - {Key: Name, Value: !Sub "${AWS::StackName}-1"}
        - {Key: "millrace:cluster", Value: !Ref "AWS::StackName"}
        - {Key: "millrace:node", Value: "1"}

  Template1:
    Type: AWS::EC2::LaunchTemplate
    Properties:
      LaunchTemplateData:
        ImageId: !If [CommonImage1, !Ref ImageId, !Ref ImageId1]
        InstanceType: !If [CommonType1, !Ref InstanceType, !Ref InstanceType1]
        IamInstanceProfile: {Arn: !GetAtt Profile.Arn}
        SecurityGroupIds: [!Ref NodeGroup]
        MetadataOptions: {HttpTokens: required, HttpPutResponseHopLimit: 1}
        BlockDeviceMappings:
          - {DeviceName: /dev/xvda, Ebs: {VolumeType: gp3, VolumeSize: 16, Encrypted: true, DeleteOnTermination: true}}
        UserData:
          Fn::Base64: !Sub
            - |
              #!/bin/bash
              cat >/etc/millrace-aws.conf <<END
              export AWS_DEFAULT_REGION=${AWS::Region}
              STACK=${AWS::StackName}
              STACK_ID=${AWS::StackId}
              NODE=1
              VOLUME=${Volume}
              HOSTED_ZONE=${Names}
              DOMAIN=${DomainName}
              AUTHORITY=${Authority}
              ADMIN_SECRET=${AdminPassword}
              END
              . /etc/millrace-aws.conf
              export DEBIAN_FRONTEND=noninteractive
              systemctl mask millrace.service
              again=/var/lib/cloud/scripts/per-boot/millrace
              [ -e $again ] || install -D "$0" $again
              until dpkg --configure -a && apt-get update && apt-get install -y awscli curl e2fsprogs jq openssl &&
                aws s3 cp ${Package} /var/cache/millrace.deb && apt-get install -y /var/cache/millrace.deb; do
                echo "millrace: cannot install ${Package}; the reason is above" >&2
                ((++tries != 10)) || aws cloudformation signal-resource --stack-name $STACK_ID --status FAILURE \
                  --logical-resource-id Node1 --unique-id "$(cat /var/lib/cloud/data/instance-id)"
                sleep 30
              done
              /usr/lib/millrace/aws-node enable && rm $again
            - Volume: !If [MakesVolume1, !Ref Volume1, !Ref ExistingVolume1]
              Package: !If [CommonPackage1, !Ref PackageUrl, !Ref PackageUrl1]

  Node1:
    Type: AWS::AutoScaling::AutoScalingGroup
    DependsOn: NodeIngress
    Properties:
      MinSize: "1"
      MaxSize: "1"
      VPCZoneIdentifier: [!Ref SubnetA]
      HealthCheckType: EC2
      InstanceMaintenancePolicy: {MinHealthyPercentage: 0, MaxHealthyPercentage: 100}
      LaunchTemplate: {LaunchTemplateId: !Ref Template1, Version: !GetAtt Template1.LatestVersionNumber}
      Tags:
        - {Key: Name, Value: !Sub "${AWS::StackName}-1", PropagateAtLaunch: true}
        - {Key: "millrace:cluster", Value: !Ref "AWS::StackName", PropagateAtLaunch: true}
        - {Key: "millrace:node", Value: "1", PropagateAtLaunch: true}
    UpdatePolicy:
      AutoScalingRollingUpdate:
        MinInstancesInService: 0
        MaxBatchSize: 1
        WaitOnResourceSignals: true
        PauseTime: PT1H
        SuspendProcesses: [HealthCheck, ReplaceUnhealthy, AZRebalance, AlarmNotification, ScheduledActions]

  Volume2:
    Type: AWS::EC2::Volume
    Condition: MakesVolume2
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      AvailabilityZone: !Ref ZoneB
      VolumeType: gp3
      Encrypted: true
      Size: !Ref VolumeGiB
      Throughput: !Ref VolumeMiBps
      Iops: !Ref VolumeIops
      Tags:
        - {Key: Name, Value: !Sub "${AWS::StackName}-2"}
        - {Key: "millrace:cluster", Value: !Ref "AWS::StackName"}
        - {Key: "millrace:node", Value: "2"}

  Template2:
    Type: AWS::EC2::LaunchTemplate
    Properties:
      LaunchTemplateData:
        ImageId: !If [CommonImage2, !Ref ImageId, !Ref ImageId2]
        InstanceType: !If [CommonType2, !Ref InstanceType, !Ref InstanceType2]
        IamInstanceProfile: {Arn: !GetAtt Profile.Arn}
        SecurityGroupIds: [!Ref NodeGroup]
        MetadataOptions: {HttpTokens: required, HttpPutResponseHopLimit: 1}
        BlockDeviceMappings:
          - {DeviceName: /dev/xvda, Ebs: {VolumeType: gp3, VolumeSize: 16, Encrypted: true, DeleteOnTermination: true}}
        UserData:
          Fn::Base64: !Sub
            - |
              #!/bin/bash
              cat >/etc/millrace-aws.conf <<END
              export AWS_DEFAULT_REGION=${AWS::Region}
              STACK=${AWS::StackName}
              STACK_ID=${AWS::StackId}
              NODE=2
              VOLUME=${Volume}
              HOSTED_ZONE=${Names}
              DOMAIN=${DomainName}
              AUTHORITY=${Authority}
              ADMIN_SECRET=${AdminPassword}
              END
              . /etc/millrace-aws.conf
              export DEBIAN_FRONTEND=noninteractive
              systemctl mask millrace.service
              again=/var/lib/cloud/scripts/per-boot/millrace
              [ -e $again ] || install -D "$0" $again
              until dpkg --configure -a && apt-get update && apt-get install -y awscli curl e2fsprogs jq openssl &&
                aws s3 cp ${Package} /var/cache/millrace.deb && apt-get install -y /var/cache/millrace.deb; do
                echo "millrace: cannot install ${Package}; the reason is above" >&2
                ((++tries != 10)) || aws cloudformation signal-resource --stack-name $STACK_ID --status FAILURE \
                  --logical-resource-id Node2 --unique-id "$(cat /var/lib/cloud/data/instance-id)"
                sleep 30
              done
              /usr/lib/millrace/aws-node enable && rm $again
            - Volume: !If [MakesVolume2, !Ref Volume2, !Ref ExistingVolume2]
              Package: !If [CommonPackage2, !Ref PackageUrl, !Ref PackageUrl2]

  Node2:
    Type: AWS::AutoScaling::AutoScalingGroup
    DependsOn: Node1
    Properties:
      MinSize: "1"
      MaxSize: "1"
      VPCZoneIdentifier: [!Ref SubnetB]
      HealthCheckType: EC2
      InstanceMaintenancePolicy: {MinHealthyPercentage: 0, MaxHealthyPercentage: 100}
      LaunchTemplate: {LaunchTemplateId: !Ref Template2, Version: !GetAtt Template2.LatestVersionNumber}
      Tags:
        - {Key: Name, Value: !Sub "${AWS::StackName}-2", PropagateAtLaunch: true}
        - {Key: "millrace:cluster", Value: !Ref "AWS::StackName", PropagateAtLaunch: true}
        - {Key: "millrace:node", Value: "2", PropagateAtLaunch: true}
    UpdatePolicy:
      AutoScalingRollingUpdate:
        MinInstancesInService: 0
        MaxBatchSize: 1
        WaitOnResourceSignals: true
        PauseTime: PT1H
        SuspendProcesses: [HealthCheck, ReplaceUnhealthy, AZRebalance, AlarmNotification, ScheduledActions]

  Volume3:
    Type: AWS::EC2::Volume
    Condition: MakesVolume3
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      AvailabilityZone: !Ref ZoneC
      VolumeType: gp3
      Encrypted: true
      Size: !Ref VolumeGiB
      Throughput: !Ref VolumeMiBps
      Iops: !Ref VolumeIops
      Tags:
        - {Key: Name, Value: !Sub "${AWS::StackName}-3"}
        - {Key: "millrace:cluster", Value: !Ref "AWS::StackName"}
        - {Key: "millrace:node", Value: "3"}

  Template3:
    Type: AWS::EC2::LaunchTemplate
    Properties:
      LaunchTemplateData:
        ImageId: !If [CommonImage3, !Ref ImageId, !Ref ImageId3]
        InstanceType: !If [CommonType3, !Ref InstanceType, !Ref InstanceType3]
        IamInstanceProfile: {Arn: !GetAtt Profile.Arn}
        SecurityGroupIds: [!Ref NodeGroup]
        MetadataOptions: {HttpTokens: required, HttpPutResponseHopLimit: 1}
        BlockDeviceMappings:
          - {DeviceName: /dev/xvda, Ebs: {VolumeType: gp3, VolumeSize: 16, Encrypted: true, DeleteOnTermination: true}}
        UserData:
          Fn::Base64: !Sub
            - |
              #!/bin/bash
              cat >/etc/millrace-aws.conf <<END
              export AWS_DEFAULT_REGION=${AWS::Region}
              STACK=${AWS::StackName}
              STACK_ID=${AWS::StackId}
              NODE=3
              VOLUME=${Volume}
              HOSTED_ZONE=${Names}
              DOMAIN=${DomainName}
              AUTHORITY=${Authority}
              ADMIN_SECRET=${AdminPassword}
              END
              . /etc/millrace-aws.conf
              export DEBIAN_FRONTEND=noninteractive
              systemctl mask millrace.service
              again=/var/lib/cloud/scripts/per-boot/millrace
              [ -e $again ] || install -D "$0" $again
              until dpkg --configure -a && apt-get update && apt-get install -y awscli curl e2fsprogs jq openssl &&
                aws s3 cp ${Package} /var/cache/millrace.deb && apt-get install -y /var/cache/millrace.deb; do
                echo "millrace: cannot install ${Package}; the reason is above" >&2
                ((++tries != 10)) || aws cloudformation signal-resource --stack-name $STACK_ID --status FAILURE \
                  --logical-resource-id Node3 --unique-id "$(cat /var/lib/cloud/data/instance-id)"
                sleep 30
              done
              /usr/lib/millrace/aws-node enable && rm $again
            - Volume: !If [MakesVolume3, !Ref Volume3, !Ref ExistingVolume3]
              Package: !If [CommonPackage3, !Ref PackageUrl, !Ref PackageUrl3]

  Node3:
    Type: AWS::AutoScaling::AutoScalingGroup
    DependsOn: Node2
    Properties:
      MinSize: "1"
      MaxSize: "1"
      VPCZoneIdentifier: [!Ref SubnetC]
      HealthCheckType: EC2
      InstanceMaintenancePolicy: {MinHealthyPercentage: 0, MaxHealthyPercentage: 100}
      LaunchTemplate: {LaunchTemplateId: !Ref Template3, Version: !GetAtt Template3.LatestVersionNumber}
      Tags:
        - {Key: Name, Value: !Sub "${AWS::StackName}-3", PropagateAtLaunch: true}
        - {Key: "millrace:cluster", Value: !Ref "AWS::StackName", PropagateAtLaunch: true}
        - {Key: "millrace:node", Value: "3", PropagateAtLaunch: true}
    UpdatePolicy:
      AutoScalingRollingUpdate:
        MinInstancesInService: 0
        MaxBatchSize: 1
        WaitOnResourceSignals: true
        PauseTime: PT1H
        SuspendProcesses: [HealthCheck, ReplaceUnhealthy, AZRebalance, AlarmNotification, ScheduledActions]

Outputs:
  BootstrapServers:
    Value: !Sub b1.${DomainName}:9092,b2.${DomainName}:9092,b3.${DomainName}:9092
  AuthorityParameter:
    Description: The parameter with the certificate that clients have to trust, once a node has started
    Value: !Sub /millrace/${AWS::StackName}/authorities/${Authority}
  AdminPasswordSecret: {Value: !Ref AdminPassword}
  HostedZoneId: {Value: !Ref Names}
  NodeSecurityGroupId: {Value: !Ref NodeGroup}
